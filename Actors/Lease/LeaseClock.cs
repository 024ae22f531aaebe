namespace ActorEtcd.Lease;

/// <summary>
/// When the leader's leases expire and need checkpoints, in two priority queues. Callers pass in the time. A renewal
/// touches neither queue; the lease is requeued when its previous time is reached.
/// </summary>
internal sealed class LeaseClock
{
    /// <summary>Stale queue entries that are tolerated before the queue is rebuilt.</summary>
    private const int StaleMax = 1024;

    private readonly Dictionary<LeaseId, Timing> _timings = [];
    private readonly PriorityQueue<LeaseId, TimeSpan> _expiries = new();
    private readonly PriorityQueue<LeaseId, TimeSpan> _checkpoints = new();

    /// <summary>For each <see cref="Timing.TtlClass"/>, the time before which its leases get no checkpoint.</summary>
    private readonly Dictionary<long, TimeSpan> _suspendedUntil = [];

    public void Clear()
    {
        _timings.Clear();
        _expiries.Clear();
        _checkpoints.Clear();
        _suspendedUntil.Clear();
    }

    /// <summary>Starts a lease's timer from its checkpointed remaining TTL, or else from its granted TTL.</summary>
    public void Start(LeaseRecord record, TimeSpan now, TimeSpan grace)
    {
        var remaining = TimeSpan.FromSeconds(record.RemainingTtlSeconds > 0 ? record.RemainingTtlSeconds : record.TtlSeconds);
        var expiry = record.IsFrozen ? TimeSpan.MaxValue : now + remaining + grace;
        var timing = new Timing(record, expiry);
        _timings[record.Id] = timing;
        Enqueue(record.Id, timing, expiry);
        ScheduleCheckpoint(timing);
    }

    public bool Knows(LeaseId id) => _timings.ContainsKey(id);

    public void Remove(LeaseId id)
    {
        _timings.Remove(id);

        // Entries of revoked leases would otherwise stay queued until their expiry, which may be years away.
        if (Math.Max(_expiries.Count, _checkpoints.Count) > (2 * _timings.Count) + StaleMax)
        {
            _expiries.Clear();
            _expiries.EnqueueRange(_timings.Select(static timing => (timing.Key, timing.Value.QueuedFor)));
            _checkpoints.Clear();
            _checkpoints.EnqueueRange(_timings.Select(static timing => (timing.Key, timing.Value.CheckpointAt)));
        }
    }

    public void Recorded(LeaseId id, long remainingTtlSeconds)
    {
        if (_timings.TryGetValue(id, out var timing))
        {
            timing.Record = timing.Record with { RemainingTtlSeconds = remainingTtlSeconds };
            ScheduleCheckpoint(timing);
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

        forget = timing.HasCheckpoint;
        var isLate = timing.Expiry - now <= timing.Granted / 2;
        if (isLate || timing.HasCheckpoint)
        {
            // The renewal of a lease with a checkpoint waits for a commit. If checkpoints went on, a client that always
            // renews late would wait in every round. So they pause for one TTL, within which it renews again. A
            // punctual client with a long lease also meets a checkpoint, once under each leader. If that paused them
            // for a TTL too, similar leases that nobody renews would start again at every election. So its pause lasts
            // only long enough to renew its other leases.
            var pause = isLate ? timing.Granted : Min(timing.Granted, LeaseSettings.RenewalRound);
            _suspendedUntil[timing.TtlClass] = Max(SuspendedUntil(timing), now + pause);
        }

        // A deposed leader can still acknowledge a renewal shortly after this one was elected. The grace period of
        // Start covers that renewal. If this renewal shortened it, the lease could end while its holder relies on the
        // other.
        var expiry = now + TimeSpan.FromSeconds(timing.Record.TtlSeconds);
        timing.Expiry = expiry > timing.Expiry ? expiry : timing.Expiry;
        timing.RenewedAt = now;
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

    /// <summary>
    /// Takes the leases that need a checkpoint, with their remaining time rounded up. Each comes up again only after
    /// <see cref="Recorded"/>.
    /// </summary>
    public List<(LeaseId Id, long RemainingTtlSeconds)> TakeOverdue(TimeSpan now, int max)
    {
        List<(LeaseId, long)> overdue = [];
        while (overdue.Count < max && _checkpoints.TryPeek(out var id, out var at) && at <= now)
        {
            _checkpoints.Dequeue();
            if (!_timings.TryGetValue(id, out var timing) || timing.CheckpointAt != at)
            {
                continue;
            }

            timing.CheckpointAt = TimeSpan.MaxValue;
            if (CheckpointDue(timing) > now)
            {
                ScheduleCheckpoint(timing);
            }
            else if (timing.Expiry > now)
            {
                overdue.Add((id, (long)Math.Ceiling((timing.Expiry - now).TotalSeconds)));
            }
        }

        return overdue;
    }

    /// <summary>The unexpired leases that have a checkpoint and are in the TTL class of the given lease.</summary>
    public IEnumerable<LeaseId> CheckpointedLike(LeaseId id, TimeSpan now)
    {
        var ttlClass = _timings[id].TtlClass;
        return _timings.Values
            .Where(timing => timing.HasCheckpoint && timing.TtlClass == ttlClass && timing.Expiry > now)
            .Select(static timing => timing.Record.Id);
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void ScheduleCheckpoint(Timing timing)
    {
        if (CheckpointDue(timing) is var due && due < timing.CheckpointAt)
        {
            timing.CheckpointAt = due;
            _checkpoints.Enqueue(timing.Record.Id, due);
        }
    }

    private TimeSpan SuspendedUntil(Timing timing) => _suspendedUntil.GetValueOrDefault(timing.TtlClass);

    private TimeSpan CheckpointDue(Timing timing)
    {
        // The log holds whole seconds, and zero means that there is no checkpoint.
        var isShortestRecorded = timing.Recorded <= TimeSpan.FromSeconds(1);
        if (timing.Record.IsFrozen || isShortestRecorded)
        {
            return TimeSpan.MaxValue;
        }

        var recordedAt = timing.Expiry - timing.Recorded;
        return Max(recordedAt + CheckpointStep(timing), SuspendedUntil(timing));
    }

    /// <summary>By how much the remaining time may fall below the recorded time.</summary>
    private static TimeSpan CheckpointStep(Timing timing)
    {
        // Clients usually renew after a third of the TTL. A checkpoint before that would make each of their renewals
        // wait for a commit.
        var untilHalved = timing.Recorded / 2;
        var isKeptAlive = timing.RenewedAt is not null && !timing.HasCheckpoint;
        if (isKeptAlive)
        {
            return untilHalved;
        }

        // Without smaller steps, a long lease would never end if leaders changed twice in each TTL.
        var stepMin = timing.HasCheckpoint ? LeaseSettings.CheckpointStepMin : LeaseSettings.UnattendedAfter;
        var longLeaseStep = Max(stepMin, timing.Granted / LeaseSettings.CheckpointStepsMax);
        return Min(untilHalved, longLeaseStep);
    }

    private sealed class Timing(LeaseRecord record, TimeSpan expiry)
    {
        public LeaseRecord Record { get; set; } = record;

        public TimeSpan Expiry { get; set; } = expiry;

        public TimeSpan? RenewedAt { get; set; }

        /// <summary>The time of the valid queue entry. Other entries belong to an earlier lease with this id.</summary>
        public TimeSpan QueuedFor { get; set; }

        /// <summary>The same for the queue of checkpoints; the maximum if none is to come.</summary>
        public TimeSpan CheckpointAt { get; set; } = TimeSpan.MaxValue;

        public TimeSpan Granted => TimeSpan.FromSeconds(Record.TtlSeconds);

        public bool HasCheckpoint => Record is { RemainingTtlSeconds: > 0, IsFrozen: false };

        /// <summary>
        /// TTLs between two powers of two form a class. It stands in for the holder, which the leader does not know, so
        /// that a client that is late with leases of an hour does not affect locks of ten seconds.
        /// </summary>
        public long TtlClass => long.LeadingZeroCount(Record.TtlSeconds);

        /// <summary>The time that a new leader would start from.</summary>
        public TimeSpan Recorded
            => Record.RemainingTtlSeconds > 0 ? TimeSpan.FromSeconds(Record.RemainingTtlSeconds) : Granted;
    }
}
