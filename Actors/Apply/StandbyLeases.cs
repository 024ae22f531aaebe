using System.Collections.Immutable;
using ActorEtcd.Lease;
using ActorEtcd.Messages;

namespace ActorEtcd.Apply;

/// <summary>
/// The leases of a standby. They are frozen: only the source knows their renewals, and its expiries arrive as deletes. Leases are polled, so
/// a key may name one that is not known yet, which then gets a placeholder.
/// </summary>
internal sealed class StandbyLeases(LeaseTable leases, ImmutableArray<LeaseChange>.Builder changes)
{
    /// <summary>A forced promotion may keep a placeholder. Its TTL is long, because a lock that expires early could get a second holder.</summary>
    public const long PlaceholderTtlSeconds = 3600;

    /// <summary>Placeholders that the lease actor has not been sent yet.</summary>
    private readonly HashSet<LeaseId> _placeholders = [];

    /// <summary>No other lease of a standby has a remaining TTL.</summary>
    public static bool IsPlaceholder(LeaseRecord lease) => lease.RemainingTtlSeconds > 0;

    public static bool IsValid(SourceLease lease) => !lease.Id.IsNone && lease.TtlSeconds is > 0 and <= LeaseTable.TtlSecondsMax;

    public void Apply(StandbyRequest.Leases request)
    {
        foreach (var lease in request.Granted)
        {
            Set(new LeaseRecord(lease.Id, lease.TtlSeconds) { IsFrozen = true });
        }

        // The deletes of a lease's keys may still be on their way.
        foreach (var id in request.Ended.Where(id => leases.Exists(id) && leases.KeyCountOf(id) == 0))
        {
            leases.Remove(id);
            changes.Add(new LeaseChange.Removed(id));
        }
    }

    /// <summary>Moves a key between leases. Call <see cref="EndMoves"/> afterwards.</summary>
    public void Move(Bytes key, LeaseId from, LeaseId to)
    {
        leases.Detach(from, key);
        if (_placeholders.Contains(from) && leases.KeyCountOf(from) == 0)
        {
            // A history names many leases that ended long ago.
            _placeholders.Remove(from);
            leases.Remove(from);
        }

        if (!to.IsNone && !leases.Exists(to))
        {
            _placeholders.Add(to);
            leases.Set(Placeholder(to));
        }

        leases.Attach(to, key);
    }

    public void EndMoves()
    {
        changes.AddRange(_placeholders.Select(static id => new LeaseChange.Granted(Placeholder(id))));
        _placeholders.Clear();
    }

    /// <summary>Starts every lease with its full TTL.</summary>
    public void Thaw()
    {
        foreach (var lease in leases.Records.ToArray())
        {
            Set(new LeaseRecord(lease.Id, lease.TtlSeconds));
        }
    }

    private static LeaseRecord Placeholder(LeaseId id) => new(id, PlaceholderTtlSeconds, PlaceholderTtlSeconds) { IsFrozen = true };

    private void Set(LeaseRecord lease)
    {
        leases.Set(lease);
        changes.Add(new LeaseChange.Granted(lease));
    }
}
