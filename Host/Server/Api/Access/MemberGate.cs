using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Auth;

namespace ActorEtcd.Host.Server.Api.Access;

/// <summary>What every route and RPC of a member waits for before its permission is checked: users that are recent enough to decide.</summary>
internal sealed class MemberGate(EtcdNode node, DeclaredUsers? declared = null)
{
    /// <summary>Whether a call of the route needs no wait. This is on the hot path.</summary>
    public bool IsOpen(Route route) => !route.NeedsCurrentUsers && !AwaitsAuth(route)
        && (route.RespondsEarly || (node.IsServing && route.Requires != Requirement.Root));

    /// <summary>Whether a change may be checked before the member has caught up.</summary>
    public bool MayCheckEarly => node.IsServing && !node.IsActiveStandby && declared is not { HoldsClients: true };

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

        if (AwaitsAuth(route))
        {
            await declared!.WaitAsync(caller.CancellationToken);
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

    // Logins wait too: a client that is told that auth is off goes on without a token.
    private bool AwaitsAuth(Route route) => declared is { HoldsClients: true }
        && route is not { RespondsEarly: true, Requires: Requirement.Nothing or Requirement.Delegated };
}
