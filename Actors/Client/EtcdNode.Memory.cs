using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>What counts towards the quotas, and the users' shares of the leases.</summary>
public sealed partial class EtcdNode
{
    private readonly UserShares _grants = new("lease grants");

    private Action<ShareExceeded> ReportShare => field ??= exceeded => _running.Actors.Space.Tell(exceeded);

    /// <inheritdoc cref="SpaceUse.MemoryBytes(StoreView, Apply.ReplicatedSource)"/>
    internal long MemoryBytes => MemoryQuota.UsedBytes;

    internal MemoryQuota MemoryQuota => _running.Memory;

    /// <inheritdoc cref="SpaceUse.UsedBytes"/>
    internal long UsedBytesOf(StoreView view)
        => SpaceUse.UsedBytes(view, _running.Replicated, Settings.QuotaBytes, MemoryQuota.EnforcedBytes);

    private void InheritState()
    {
        MemoryQuota.CaughtUp();
        if (Alarms is { IsEmpty: false } alarms)
        {
            _running.Actors.Space.Tell(new AlarmsAtStart(alarms));
        }
    }

    // Half of the leases are the reserve, so that a leak stops long before it raises the alarm.
    private ValueTask<OpResult> GrantWithinShareAsync(LeaseGrantRequest grant, Credentials credentials)
    {
        var user = TenantOf(credentials);
        return _grants.RunAsync(user, Timeout.InfiniteTimeSpan, GrantIfAdmittedAsync, CancellationToken.None);

        ValueTask<OpResult> GrantIfAdmittedAsync()
        {
            var (leases, pending) = (_running.Replicated.Leases, _grants.HeldBy(user).Count - 1);
            var fitting = (MemoryQuota.EnforcedBytes - MemoryBytes) / MemoryCost.Lease;
            var half = Math.Min(Settings.LeasesMax, fitting > 0 ? leases.Count + fitting : long.MaxValue) / 2;
            var (limit, reserve) = user.IsRoot ? (Settings.LeasesMax, 0) : (half, half);
            var held = user.Name.Length > 0 ? leases.CountOf(user.Name) : leases.Count;
            return user.IsAdmitted("leases", held + pending, leases.Count + pending, limit, reserve)
                ? SubmitAsync(grant, credentials)
                : throw new EtcdException(EtcdError.TooManyRequests);
        }
    }
}
