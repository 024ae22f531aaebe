namespace ActorEtcd.Lease;

/// <summary>
/// The leader's lease expiry times, in a priority queue. Callers pass in the time. A renewal writes one field; the lease is requeued
/// when its previous expiry is reached.
/// </summary>
internal sealed class LeaseClock
{
    /// <summary>Stale queue entries that are tolerated before the queue is rebuilt.</summary>
    private const int StaleMax = 1024;

    private readonly Dictionary<LeaseId, Timing> _timings = [];
    private readonly PriorityQueue<LeaseId, TimeSpan> _expiries = new();

    public void Clear()
    {
        _timings.Clear();
        _expiries.Clear();
    }

    /// <summary>Starts a lease's timer from its checkpointed remaining TTL, or else from its granted TTL.</summary>
    public void Start(LeaseRecord record, TimeSpan now, TimeSpan grace)
    {
        var remaining = TimeSpan.FromSeconds(record.RemainingTtlSeconds > 0 ? record.RemainingTtlSeconds : record.TtlSeconds);
        var expiry = record.IsFrozen ? TimeSpan.MaxValue : now + remaining + grace;
        var timing = new Timing(record, expiry);
        _timings[record.Id] = timing;
        Enqueue(record.Id, timing, expiry);
    }

    public bool Knows(LeaseId id) => _timings.ContainsKey(id);

    public void Remove(LeaseId id)
    {
        _timings.Remove(id);

        // Entries of revoked leases would otherwise stay queued until their expiry, which may be years away.
        if (_expiries.Count > (2 * _timings.Count) + StaleMax)
        {
            _expiries.Clear();
            _expiries.EnqueueRange(_timings.Select(static timing => (timing.Key, timing.Value.QueuedFor)));
        }
    }

    public void Recorded(LeaseId id, long remainingTtlSeconds)
    {
        if (_timings.TryGetValue(id, out var timing))
        {
            timing.Record = timing.Record with { RemainingTtlSeconds = remainingTtlSeconds };
        }
    }

    /// <summary>Resets the lease to its granted TTL. An expired lease is not renewed, because its revoke may be in flight.</summary>
    /// <param name="forget">Whether the checkpointed remaining TTL is now too short and must be cleared through the log.</param>
    public LeaseTtl Renew(LeaseId id, TimeSpan now, out bool forget)
    {
        forget = false;
        if (!_timings.TryGetValue(id, out var timing) || timing.Expiry <= now)
        {
            return LeaseTtl.NotFound;
        }

        // A new leader's grace period is never cut short: it covers the last renewals of its predecessor.
        var expiry = now + TimeSpan.FromSeconds(timing.Record.TtlSeconds);
        timing.Expiry = expiry > timing.Expiry ? expiry : timing.Expiry;
        timing.RenewedAt = now;
        forget = timing.Record is { RemainingTtlSeconds: > 0, IsFrozen: false };
        return new LeaseTtl(timing.Record.TtlSeconds, timing.Record.TtlSeconds);
    }

    public LeaseTtl Query(LeaseId id, TimeSpan now)
        => _timings.TryGetValue(id, out var timing) && timing.Expiry > now
            ? new LeaseTtl(timing.Record.IsFrozen ? timing.Record.TtlSeconds : (long)(timing.Expiry - now).TotalSeconds, timing.Record.TtlSeconds)
            : LeaseTtl.NotFound;

    /// <summary>Adds at most <paramref name="max"/> expired leases; each comes up again after the retry interval while it exists.</summary>
    public void TakeExpired(TimeSpan now, int max, TimeSpan retryInterval, List<LeaseId> expired)
    {
        while (expired.Count < max && _expiries.TryPeek(out var id, out var due) && due <= now)
        {
            _expiries.Dequeue();
            if (!_timings.TryGetValue(id, out var timing) || timing.QueuedFor != due)
            {
                continue;
            }

            if (timing.Expiry > now)
            {
                Enqueue(id, timing, timing.Expiry);
                continue;
            }

            Invariant.Check(
                timing.RenewedAt is not { } renewed || now - renewed >= TimeSpan.FromSeconds(timing.Record.TtlSeconds),
                $"lease {id} would expire at {now}, within its TTL of the renewal at {timing.RenewedAt}");
            expired.Add(id);
            Enqueue(id, timing, now + retryInterval);
        }
    }

    private void Enqueue(LeaseId id, Timing timing, TimeSpan due)
    {
        timing.QueuedFor = due;
        _expiries.Enqueue(id, due);
    }

    /// <summary>The leases whose remaining time should be recorded, since it shrank by a step since it last was.</summary>
    public IEnumerable<(LeaseId Id, long RemainingTtlSeconds)> ToRecord(TimeSpan now)
    {
        foreach (var (id, timing) in _timings)
        {
            var granted = TimeSpan.FromSeconds(timing.Record.TtlSeconds);
            var recorded = timing.Record.RemainingTtlSeconds > 0
                ? TimeSpan.FromSeconds(timing.Record.RemainingTtlSeconds)
                : granted;
            var step = granted / LeaseSettings.CheckpointStepsMax;
            step = step < LeaseSettings.CheckpointStepMin ? LeaseSettings.CheckpointStepMin : step;
            var remaining = timing.Expiry - now;

            // Clients renew after a third of the TTL, and each renewal would have to clear the checkpoint again.
            var isKeptAlive = timing.RenewedAt is not null && remaining > granted / 2;
            if (!isKeptAlive && remaining > TimeSpan.FromSeconds(1) && recorded - remaining >= step)
            {
                yield return (id, (long)Math.Ceiling(remaining.TotalSeconds));
            }
        }
    }

    private sealed class Timing(LeaseRecord record, TimeSpan expiry)
    {
        public LeaseRecord Record { get; set; } = record;

        public TimeSpan Expiry { get; set; } = expiry;

        public TimeSpan? RenewedAt { get; set; }

        /// <summary>The time of the valid queue entry. Other entries belong to an earlier lease with this id.</summary>
        public TimeSpan QueuedFor { get; set; }
    }
}
