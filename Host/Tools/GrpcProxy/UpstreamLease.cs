using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Runs the proxy's own sessions over its upstream connections.</summary>
internal sealed class UpstreamLease(Upstream upstream) : ILeaseStore
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    // Short, because it delays the proxy's shutdown.
    private static readonly TimeSpan RevokeTimeout = TimeSpan.FromSeconds(1);

    public async Task<Messages.LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
    {
        var context = CallContext.Own(RequestTimeout, cancellationToken);
        var channel = await upstream.PickAsync(context);
        var granted = await channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = ttlSeconds }, context.Remaining, cancellationToken);
        return new Messages.LeaseGrantResult(granted.Header.Revision, new LeaseId(granted.ID), granted.TTL);
    }

    public async Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var channel = await upstream.PickAsync(CallContext.Own(timeout, cancellationToken));
        return (await RemoteStore.RenewOnceAsync(channel, lease, timeout, metadata: null, cancellationToken)).TTL;
    }

    public async Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        try
        {
            var context = CallContext.Own(RevokeTimeout, cancellationToken);
            var channel = await upstream.PickAsync(context);
            await channel.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease.Value }, context.Remaining, cancellationToken);
        }
        catch (GrpcCallException failure) when (failure.Code == StatusCode.NotFound)
        {
            // Already expired or revoked.
        }
    }
}
