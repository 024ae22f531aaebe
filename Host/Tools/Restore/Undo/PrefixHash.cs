using System.Security.Cryptography;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Store;
using Google.Protobuf;
using LiveKey = ActorEtcd.Host.Protos.Mvccpb.KeyValue;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>Hashes the keys of a prefix with their values, revisions, versions and leases. Unlike HashKV, that needs no root role.</summary>
internal sealed class PrefixHash(ByteString prefix, RangeReader read)
{
    private const int PageKeys = 256;

    /// <summary>The cluster's revision. It fails for a user who may not read the prefix.</summary>
    public async Task<long> PresentRevisionAsync()
    {
        var probe = new RangeRequest { Key = prefix, RangeEnd = KeyRange.PrefixEnd(prefix), CountOnly = true };
        return (await read(probe)).Header.Revision;
    }

    /// <returns>Null if the cluster has compacted the revision, or has not reached it.</returns>
    public async Task<string?> OfClusterAsync(long revision, CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var request = new RangeRequest { Key = prefix, RangeEnd = KeyRange.PrefixEnd(prefix), Limit = PageKeys, Revision = revision };
        try
        {
            while (true)
            {
                cancellation.ThrowIfCancellationRequested();
                var page = await read(request);
                foreach (var live in page.Kvs)
                {
                    hash.AppendData(live.ToByteArray());
                }

                if (!page.More)
                {
                    return Convert.ToHexString(hash.GetHashAndReset());
                }

                request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
            }
        }
        catch (ClientRpcException refusal) when (refusal.Is(EtcdErrors.Compacted) || refusal.Is(EtcdErrors.FutureRev))
        {
            return null;
        }
    }

    public string Of(StoreView restored)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var record in restored.Range(new Messages.RangeRequest { Key = prefix.ToByteArray(), RangeEnd = KeyRange.PrefixEnd(prefix).ToByteArray() }).Kvs)
        {
            // Encoded again, so that both sides have the same encoder.
            hash.AppendData(LiveKey.Parser.ParseFrom(record.Span).ToByteArray());
        }

        return Convert.ToHexString(hash.GetHashAndReset());
    }
}
