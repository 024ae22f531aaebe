using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Coalesces <c>LeaseKeepAlive</c> streams. The other lease methods are forwarded.</summary>
/// <param name="leases">Null without a namespace.</param>
internal sealed class LeaseProxy(Upstream upstream, NamespacedLeases? leases, ConnectionShare share)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LeaseRenewals> _renewals = [];

    public void Register(GrpcMethodTable table)
        => table.BidiStream(Rpcs.LeaseKeepAlive, LeaseKeepAliveRequest.Parser, KeepAliveAsync);

    private async ValueTask KeepAliveAsync(GrpcRequestStream<LeaseKeepAliveRequest> requests, GrpcCall call)
    {
        var context = CallContext.Of(call);
        var renewals = Enter(context);
        try
        {
            while (await requests.MoveNextAsync())
            {
                await share.RunStreamRequestAsync(call, RenewAsync);
                if (!await call.FlushAsync())
                {
                    return;
                }
            }
        }
        finally
        {
            await LeaveAsync(context.Identity, renewals);
        }

        async ValueTask RenewAsync(GrpcCall stream)
        {
            var lease = requests.Current.ID;
            stream.Respond(leases is not null && await leases.HeaderIfForeignAsync(lease, context) is { } header
                ? new LeaseKeepAliveResponse { Header = header, ID = lease }
                : await renewals.RenewAsync(lease, context.Cancellation));
        }
    }

    private LeaseRenewals Enter(CallContext context)
    {
        lock (_gate)
        {
            if (!_renewals.TryGetValue(context.Identity, out var renewals))
            {
                _renewals.Add(context.Identity, renewals = new LeaseRenewals(upstream, context));
            }

            renewals.Users++;
            return renewals;
        }
    }

    private ValueTask LeaveAsync(string identity, LeaseRenewals renewals)
    {
        lock (_gate)
        {
            if (--renewals.Users > 0)
            {
                return ValueTask.CompletedTask;
            }

            _renewals.Remove(identity);
        }

        return renewals.DisposeAsync();
    }
}
