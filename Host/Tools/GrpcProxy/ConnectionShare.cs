using System.Runtime.CompilerServices;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Bounds the calls that the proxy forwards for one client connection. To a member the whole proxy is one connection, with half of the
/// member's streams at most. Calls that may stay open are counted apart from the others, so that an unlock never queues behind locks.
/// </summary>
/// <param name="streams">The proxy's own budget, which stands in for the member's.</param>
/// <param name="log">Null if calls are not logged.</param>
internal sealed class ConnectionShare(long streams, IGrpcGuard? log) : IGrpcGuard
{
    private readonly ConditionalWeakTable<ClientAccount, SemaphoreSlim> _longLived = [];
    private readonly ConditionalWeakTable<ClientAccount, SemaphoreSlim> _brief = [];
    private readonly ConditionalWeakTable<ClientAccount, SemaphoreSlim> _streamRequests = [];

    public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler)
    {
        GrpcHandler bounded = route.Length == CallLength.Coalesced ? handler
            : route.Length == CallLength.LongLived ? call => RunOrRefuseAsync(call, handler)
            : call => RunInTurnAsync(_brief, call, handler);
        return log?.Wrap(route, bounded) ?? bounded;
    }

    /// <summary>
    /// Handles one request of a watch or keep-alive stream, which can cost a call at a member. These are counted apart too, so that a
    /// renewal never queues behind writes.
    /// </summary>
    public ValueTask RunStreamRequestAsync(GrpcCall call, GrpcHandler handler) => RunInTurnAsync(_streamRequests, call, handler);

    private static SemaphoreSlim SlotsOf(ConditionalWeakTable<ClientAccount, SemaphoreSlim> table, GrpcCall call, long count)
        => table.GetOrAdd(call.Account!, static (_, slots) => new SemaphoreSlim(slots), (int)Math.Clamp(count, 1, int.MaxValue));

    private async ValueTask RunOrRefuseAsync(GrpcCall call, GrpcHandler handler)
    {
        var slots = SlotsOf(_longLived, call, streams / 8);
        if (!await slots.WaitAsync(TimeSpan.Zero))
        {
            throw EtcdErrors.TooManyRequests.ToException();
        }

        try
        {
            await handler(call);
        }
        finally
        {
            slots.Release();
        }
    }

    private async ValueTask RunInTurnAsync(ConditionalWeakTable<ClientAccount, SemaphoreSlim> table, GrpcCall call, GrpcHandler handler)
    {
        var slots = SlotsOf(table, call, streams / 16);
        await slots.WaitAsync(call.CancellationToken);
        try
        {
            await handler(call);
        }
        finally
        {
            slots.Release();
        }
    }
}
