using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;

namespace ActorEtcd.Host.Server.Api.Access;

/// <summary>What every route and RPC of a member waits for before its permission is checked: users that are recent enough to decide.</summary>
internal sealed class MemberGate(EtcdNode node)
{
    /// <summary>Whether a call of the route needs no wait. This is on the hot path.</summary>
    public bool IsOpen(Route route) => !route.NeedsCurrentUsers && (route.RespondsEarly || (node.IsServing && route.Requires != Requirement.Root));

    /// <summary>Whether a change may be checked before the member has caught up.</summary>
    public bool MayCheckEarly => node.IsServing && !node.IsActiveStandby;

    /// <summary>Null if the call must take the read barrier.</summary>
    public UsersCheck? BeginCheck(Route route)
        => route.WritesConditionally && MayCheckEarly ? new UsersCheck(node.AppliedIndex) : null;

    /// <exception cref="EtcdException">The member did not get there in time.</exception>
    public async ValueTask EnterAsync(Route route, bool isRead, IRemoteCaller caller, bool skipsBarrier)
    {
        if (!route.RespondsEarly)
        {
            await node.WaitUntilServingAsync(caller.CancellationToken);
        }

        if (route.NeedsCurrentUsers && !isRead && !skipsBarrier)
        {
            await node.LinearizeAsync(isReserved: route.Requires == Requirement.Root).AsTask().Observed().WaitAsync(caller.CancellationToken);
        }

        // Everybody would count as root at a standby that has not copied the users.
        if (!isRead && !route.RespondsEarly && (route.NeedsCurrentUsers || route.Requires == Requirement.Root))
        {
            node.RefuseWithoutSourceUsers();
        }
    }
}
