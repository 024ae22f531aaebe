using System.Collections.Concurrent;
using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.V2;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>
/// Admission for what the NOSPACE alarm cannot keep within the memory quota: bursts, the commands that the alarm lets
/// pass, and the users' shares of the leases.
/// </summary>
public sealed partial class EtcdNode
{
    /// <summary>The limits on pending requests bound smaller writes well enough.</summary>
    private const int ReservedGrowthMin = 512;

    /// <summary>This fraction of the leases is kept for root.</summary>
    private const int RootLeasesDivisor = 16;

    private readonly ConcurrentDictionary<string, int> _pendingGrants = new(StringComparer.Ordinal);
    private long _pendingGrowth;

    /// <inheritdoc cref="SpaceUse.MemoryBytes"/>
    internal long MemoryBytes => SpaceUse.MemoryBytes(View, _running.Replicated);

    /// <summary>The most memory that applying the command can add.</summary>
    private static long GrowthOf(RaftCommand command, int payloadBytes) => command switch
    {
        PutRequest put => MemoryCost.OfNewKey(put.Key.Length)
            + (put.Lease.IsNone ? 0 : put.Key.Length + MemoryCost.LeasedKey),
        TxnRequest txn => Math.Max(txn.Success.Aggregate(0L, AddGrowth), txn.Failure.Aggregate(0L, AddGrowth)),

        // Each parent directory may be new, and holds its whole path.
        V2Request v2 when AlarmGuard.TakesSpace(v2) => MemoryCost.V2Factor
            * (payloadBytes + ((long)v2.Path.AsSpan().Count('/') * (V2Sum.NodeBytes + v2.Path.Length))),
        _ => 0,
    };

    private static long AddGrowth(long sum, RequestOp operation) => sum + GrowthOf(operation, 0);

    private static bool GrowsUnderAlarm(RaftCommand command) => command
        is AuthRequest.UserAdd or AuthRequest.RoleAdd or AuthRequest.UserGrantRole or AuthRequest.RoleGrantPermission
        or StandbyRequest.Append or StandbyRequest.Stage;

    private ValueTask<OpResult> SendWithinMemoryAsync(RaftCommand command, PendingCommand pending)
    {
        // Tombstones can take a full store this far, so a standby can follow a source with the same memory.
        if (GrowsUnderAlarm(command) && MemoryBytes > SpaceUse.WithOvershoot(Settings.MemoryQuotaBytes) / 2 * 3)
        {
            throw EtcdException.WithReason(EtcdError.NoSpace, "the memory quota is exhausted; raise the memory limit");
        }

        var growth = GrowthOf(command, pending.Payload.Length);
        return growth < ReservedGrowthMin ? SendAsync(pending) : SendReservedAsync(pending, growth);
    }

    private ValueTask<OpResult> SendAsync(PendingCommand pending)
    {
        _running.Actors.Requests.Tell(new Submit(pending));
        return pending.Completion;
    }

    // A transaction of short keys takes ten times its size, and every member may admit as many at the same time.
    private async ValueTask<OpResult> SendReservedAsync(PendingCommand pending, long growth)
    {
        var free = SpaceUse.WithOvershoot(Settings.MemoryQuotaBytes) - MemoryBytes - growth;
        Refuse(free < 0 ? EtcdError.NoSpace : EtcdError.None);
        var others = Interlocked.Add(ref _pendingGrowth, growth) - growth;
        try
        {
            Refuse(others * Members.Members.Count > free ? EtcdError.TooManyRequests : EtcdError.None);
            return await SendAsync(pending).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _pendingGrowth, -growth);
        }
    }

    private async ValueTask<OpResult> GrantWithinShareAsync(LeaseGrantRequest grant, Credentials credentials)
    {
        var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
        var user = requester?.User ?? string.Empty;
        var others = _pendingGrants.AddOrUpdate(user, 1, static (_, count) => count + 1) - 1;
        try
        {
            CheckLeaseShare(user, isRoot: Auth.CheckAdmin(requester) == EtcdError.None, others);
            return await SubmitAsync(grant, credentials).ConfigureAwait(false);
        }
        finally
        {
            _pendingGrants.AddOrUpdate(user, 0, static (_, count) => count - 1);
            _pendingGrants.TryRemove(KeyValuePair.Create(user, 0));
        }
    }

    // As in the queue of writes, a user may have as many as remain free. So a leak stops before it raises the alarm.
    private void CheckLeaseShare(string user, bool isRoot, int pending)
    {
        var (leases, limit) = (_running.Replicated.Leases, Settings.LeasesMax);
        var fitting = (Settings.MemoryQuotaBytes - MemoryBytes) / MemoryCost.Lease;
        if (!isRoot && fitting > 0)
        {
            limit = Math.Min(limit - (limit / RootLeasesDivisor), leases.Count + fitting);
        }

        var held = isRoot ? 0 : leases.CountOf(user) + pending;
        if (held >= limit - leases.Count - pending)
        {
            _running.Actors.Space.Tell(new LeaseRefused(user, limit));
            throw new EtcdException(EtcdError.TooManyRequests);
        }
    }
}
