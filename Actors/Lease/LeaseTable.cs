using System.Collections.Immutable;

namespace ActorEtcd.Lease;

/// <summary>
/// The leases of the replicated state and the keys attached to each (etcd: <c>lessor</c>, without time). Owned by the
/// apply actor. Invariant: a key is in a lease's set exactly when its newest record names that lease.
/// </summary>
internal sealed class LeaseTable
{
    /// <summary>The longest time to live that etcd grants, in seconds (<c>lease/lessor.go</c>).</summary>
    public const long TtlSecondsMax = 9_000_000_000;

    /// <summary>
    /// TTLs up to this many seconds hash identically. etcd raises short TTLs to 1.5 times each member's own election timeout (50 s at
    /// most), so members converted from etcd may differ.
    /// </summary>
    private const long TtlSecondsLengthenedMax = 75;

    private const ulong OfLease = 3;

    private readonly Dictionary<LeaseId, Held> _leases = [];

    public int Count => _leases.Count;

    public LeaseUse Use { get; } = new();

    /// <summary>
    /// An order-independent digest for divergence checks. It omits remaining TTLs, which etcd stores or not depending on a per-member
    /// flag.
    /// </summary>
    public ulong Digest { get; private set; }

    /// <summary>All leases, in no order.</summary>
    public IEnumerable<LeaseRecord> Records => _leases.Values.Select(static held => held.Record);

    public LeaseRecord? Find(LeaseId id) => _leases.GetValueOrDefault(id)?.Record;

    public bool Exists(LeaseId id) => _leases.ContainsKey(id);

    /// <returns><see cref="EtcdError.None"/>, or why the lease is refused.</returns>
    public EtcdError Grant(LeaseId id, long ttlSeconds, string? user = null, long index = 0)
    {
        if (id.IsNone)
        {
            return EtcdError.LeaseNotFound;
        }

        if (ttlSeconds > TtlSecondsMax)
        {
            return EtcdError.LeaseTTLTooLarge;
        }

        var record = new LeaseRecord(id, ttlSeconds) { User = user ?? string.Empty, GrantIndex = index };
        if (!_leases.TryAdd(id, new Held(record)))
        {
            return EtcdError.LeaseExist;
        }

        Digest += DigestOf(record);
        Use.AddLeases(record.User, 1);
        return EtcdError.None;
    }

    /// <summary>Puts back a lease from a checkpoint; its keys are attached by the caller.</summary>
    public void Restore(LeaseRecord record)
    {
        Remove(record.Id);
        _leases.Add(record.Id, new Held(record));
        Digest += DigestOf(record);
        Use.AddLeases(record.User, 1);
    }

    /// <summary>Adds a lease, or replaces its record and keeps its keys.</summary>
    public void Set(LeaseRecord record)
    {
        if (_leases.TryGetValue(record.Id, out var held))
        {
            Digest += DigestOf(record) - DigestOf(held.Record);
            held.Record = record with { User = held.Record.User };
        }
        else
        {
            Restore(record);
        }
    }

    /// <summary>A copy of the lease's keys, in key order.</summary>
    public IReadOnlyList<Bytes> KeysOf(LeaseId id) => ListKeys(id);

    public ImmutableArray<Bytes> ListKeys(LeaseId id)
        => KeySetOf(id) is { } keys ? HeapLimit.WithLargeArrays(keys, static keys => keys.ToImmutableArray()) : [];

    /// <summary>The lease's own set, which the caller must not change. It may be null if there are no keys.</summary>
    public SortedSet<Bytes>? KeySetOf(LeaseId id) => _leases.GetValueOrDefault(id)?.Keys;

    public int KeyCountOf(LeaseId id) => KeySetOf(id)?.Count ?? 0;

    public void Remove(LeaseId id)
    {
        if (_leases.Remove(id, out var held))
        {
            Digest -= DigestOf(held.Record);
            Use.AddLeases(held.Record.User, -1);
            foreach (var key in held.Keys ?? [])
            {
                Use.RemoveKey(key);
            }
        }
    }

    public void Checkpoint(LeaseId id, long remainingTtlSeconds)
    {
        if (_leases.TryGetValue(id, out var held))
        {
            held.Record = held.Record with { RemainingTtlSeconds = remainingTtlSeconds };
        }
    }

    /// <summary>
    /// Gives every lease its whole TTL, for a state whose later renewals are lost. Checkpoints are raised and not
    /// removed, so that a renewal still clears those of a member that an earlier release restored.
    /// </summary>
    public void Restart()
    {
        foreach (var held in _leases.Values.Where(static held => held.Record.RemainingTtlSeconds > 0))
        {
            held.Record = held.Record with { RemainingTtlSeconds = held.Record.TtlSeconds };
        }
    }

    /// <summary>Keeps the key's memory, which must be the index's own and no slice of a request or segment.</summary>
    public void Attach(LeaseId id, Bytes key)
    {
        if (_leases.TryGetValue(id, out var held) && (held.Keys ??= []).Add(key))
        {
            Use.AddKey(key);
        }
    }

    public void Detach(LeaseId id, Bytes key)
    {
        if (KeySetOf(id)?.Remove(key) == true)
        {
            Use.RemoveKey(key);
        }
    }

    private static ulong DigestOf(LeaseRecord record) => StateHash.Mix(
        StateHash.Mix(OfLease, (ulong)record.Id.Value), (ulong)Math.Max(record.TtlSeconds, TtlSecondsLengthenedMax));

    private sealed class Held(LeaseRecord record)
    {
        public LeaseRecord Record { get; set; } = record;

        public SortedSet<Bytes>? Keys { get; set; }
    }
}
