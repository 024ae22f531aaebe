using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>Transfers key ownership: releases this proxy's keys and revokes those of other proxies.</summary>
internal sealed class OwnershipTransfer(ClusterKv kv, LeasingTable table, KeyNamespace leasingKeys, TimeProvider time)
{
    private const int Attempts = 5;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromMilliseconds(200));
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Deletes the leasing key with the given create revision. If all attempts fail, the orphaned key is deleted when next encountered.
    /// </summary>
    public async Task ReleaseAsync(ByteString key, long revision)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                await kv.TxnAsync(
                    LeasingTxn.Remove(leasingKeys.In(key), revision), CallContext.Own(RequestTimeout, CancellationToken.None), mayRepeat: true);
                return;
            }
            catch (GrpcStatusException)
            {
                await Retry.WaitAsync(time, CancellationToken.None);
            }
        }
    }

    /// <summary>Revokes another proxy's leasing key and waits until its owner deletes it or the owner's lease expires.</summary>
    /// <exception cref="GrpcStatusException">The cluster is unreachable.</exception>
    /// <exception cref="OperationCanceledException">The client cancelled the call.</exception>
    public async Task RevokeAsync(KeyValue leasing, CallContext context)
    {
        var key = leasingKeys.Out(leasing.Key);
        var departure = table.WatchDeletion(key);
        try
        {
            if (!leasing.Value.Equals(LeasingTxn.Revoked))
            {
                await kv.TxnAsync(LeasingTxn.Revoke(leasing.Key, leasing.CreateRevision), context, mayRepeat: true);
            }

            while (await IsThereAsync(leasing, context))
            {
                // Poll as well, because the watch that signals the deletion may be down.
                await departure.WaitAsync(PollInterval, context.Cancellation);
            }
        }
        finally
        {
            table.Forget(key, departure);
        }
    }

    private async Task<bool> IsThereAsync(KeyValue leasing, CallContext context)
    {
        var encoded = await kv.RangeAsync(new RangeRequest { Key = leasing.Key, KeysOnly = true }, context);
        var response = RangeResponse.Parser.ParseFrom(encoded.Span);
        return response.Kvs.Count > 0 && response.Kvs[0].CreateRevision == leasing.CreateRevision;
    }
}
