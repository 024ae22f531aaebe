using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;
using ActorEtcd.Watch;
using Google.Protobuf;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>
/// Runs sessions, locks and elections on a remote cluster, ActorEtcd or etcd. Every request but a renewal is retried until it is
/// cancelled or fails permanently with a <see cref="ClientRpcException"/>.
/// </summary>
internal sealed class RemoteStore(ClusterClient client) : ILeaseStore, IKeyStore
{
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The header of the latest response to a read or a renewal.</summary>
    public Rpc.ResponseHeader LastHeader { get => field ?? new(); private set; }

    /// <summary>Sends one renewal on a stream of its own, so that the response cannot belong to an earlier one.</summary>
    public static async Task<Rpc.LeaseKeepAliveResponse> RenewOnceAsync(
        GrpcChannel channel, LeaseId lease, TimeSpan timeout, IReadOnlyList<KeyValuePair<string, string>>? metadata, CancellationToken cancellationToken)
    {
        var call = channel.Duplex(EtcdMethods.LeaseKeepAlive, timeout, cancellationToken, metadata);
        await call.WriteAsync(new Rpc.LeaseKeepAliveRequest { ID = lease.Value }).ConfigureAwait(false);
        var response = await call.ReadAsync(cancellationToken).ConfigureAwait(false);

        // The server or the timeout ends the stream. Resetting it would count as a failed call in the server's metrics.
        call.CompleteRequests();
        return response;
    }

    public async Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
    {
        // A duplicate lease has no keys and expires.
        var granted = await CallAsync(EtcdMethods.LeaseGrant, new Rpc.LeaseGrantRequest { TTL = ttlSeconds }, cancellationToken).ConfigureAwait(false);
        return new LeaseGrantResult(granted.Header.Revision, new LeaseId(granted.ID), granted.TTL);
    }

    public async Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var response = await client.AttemptAsync(
            (channel, metadata) => RenewOnceAsync(channel, lease, timeout, metadata, cancellationToken),
            isIdempotent: true,
            cancellationToken).ConfigureAwait(false);
        LastHeader = response.Header ?? LastHeader;
        return response.TTL;
    }

    public async Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        try
        {
            await CallAsync(EtcdMethods.LeaseRevoke, new Rpc.LeaseRevokeRequest { ID = lease.Value }, cancellationToken).ConfigureAwait(false);
        }
        catch (ClientRpcException failure) when (failure.Code == Grpc.StatusCode.NotFound)
        {
            // Already expired or revoked.
        }
    }

    public async Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var message = KvMapping.MessageOf(request, Rpc.RangeRequest.Parser);
            var response = await CallAsync(EtcdMethods.Range, message, cancellationToken).ConfigureAwait(false);
            LastHeader = response.Header;
            return (RangeResult)KvMapping.ResultOf(request, response);
        }
        catch (ClientRpcException failure) when (failure.Is(Grpc.EtcdErrors.Compacted))
        {
            throw new EtcdException(EtcdError.Compacted);
        }
    }

    public async Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken)
    {
        var response = await CallAsync(EtcdMethods.Txn, KvMapping.MessageOf(request, Rpc.TxnRequest.Parser), cancellationToken).ConfigureAwait(false);
        return (TxnResult)KvMapping.ResultOf(request, response);
    }

    public async Task WatchUntilAsync(
        WatchRange range, long fromRevision, Func<WatchEvent, ValueTask<bool>> handler, CancellationToken cancellationToken)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var watches = new WatchSession();
        await watches.AddAsync(KvMapping.WatchOf(range, fromRevision), HandleAsync).ConfigureAwait(false);
        await watches.RunAsync(client, done.Token).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();

        async Task HandleAsync(Rpc.WatchResponse response)
        {
            if (response is { Canceled: true, CompactRevision: 0 })
            {
                // The caller's next read reports a permanent cause. Do not spin if there is none.
                await Task.Delay(Delays.Retry, cancellationToken).ConfigureAwait(false);
            }

            foreach (var change in response.Events.TakeWhile(_ => !done.IsCancellationRequested))
            {
                if (await handler(KvMapping.EventOf(change)).ConfigureAwait(false))
                {
                    await done.CancelAsync().ConfigureAwait(false);
                }
            }
        }
    }

    private Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : IMessage<TRequest>
        => client.RetryAsync(method, request, isIdempotent: true, AttemptTimeout, cancellationToken);
}
