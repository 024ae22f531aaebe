using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>Reads pages of a few megabytes, going by the size of the previous page.</summary>
internal sealed class PagedReader(ClusterClient client, TimeSpan timeout)
{
    private const long PageBytes = 4 << 20;
    private const long KeysMax = 500;

    private long _limit = 4;

    public static ByteString After(ByteString key) => ByteString.CopyFrom([.. key.Span, 0]);

    /// <param name="revision">0 for the latest.</param>
    public async Task<RangeResponse> ReadAsync(ByteString start, ByteString end, long revision = 0)
    {
        var request = new RangeRequest { Key = start, RangeEnd = end, Revision = revision, Limit = _limit };
        var page = await client.CallAsync(EtcdMethods.Range, request, timeout, isRead: true);
        if (page.Kvs.Count > 0)
        {
            var fitting = PageBytes / page.Kvs.Max(static entry => entry.Key.Length + entry.Value.Length);
            _limit = Math.Clamp(fitting, 1, Math.Min(4 * _limit, KeysMax));
        }

        return page;
    }

    /// <summary>Reads all pages at one revision, which each has in its header. There is at least one.</summary>
    /// <param name="revision">0 for the latest.</param>
    public async IAsyncEnumerable<RangeResponse> ScanAsync(ByteString start, ByteString end, long revision = 0)
    {
        RangeResponse page;
        do
        {
            try
            {
                page = await ReadAsync(start, end, revision);
            }
            catch (ClientRpcException refusal) when (refusal.Is(EtcdErrors.Compacted))
            {
                throw new CtlException(
                    CtlExit.Error, $"revision {revision} is compacted, so the output is incomplete; read a later one");
            }

            page.Header.Revision = revision = revision == 0 ? page.Header.Revision : revision;
            start = page.More ? After(page.Kvs[^1].Key) : start;
            yield return page;
        }
        while (page.More);
    }
}
