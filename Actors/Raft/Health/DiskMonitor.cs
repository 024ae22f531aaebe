namespace ActorEtcd.Raft.Health;

/// <summary>
/// Times this member's WAL flushes. Time in the queue is left out, because under overload the leader's queue is the longest whatever its
/// disk. Every observation expires, so that an idle member does not stay slow for ever.
/// </summary>
internal sealed class DiskMonitor(RaftSettings settings, PersistPipeline writes)
{
    private const int SlowPeriods = 5;

    /// <summary>
    /// Longer than <see cref="SlowPeriods"/>. If all disks are slow and a follower forgot that first, it would look
    /// healthy to the leader, and the leadership would move to a disk that is no better.
    /// </summary>
    private const int RememberedPeriods = 10;

    private TimeSpan _previous;
    private (TimeSpan Took, TimeSpan At) _last;
    private (TimeSpan Took, TimeSpan At) _sick;

    /// <summary>Call it before the pipeline learns of the acknowledgement.</summary>
    public void Flushed(TimeSpan now)
    {
        // One slow flush can be acknowledged in several parts. If the later parts counted as flushes, they would be
        // very fast ones, and the disk would never show the two slow flushes in a row that make it sick.
        var isRestOfSlowFlush = _last.Took >= settings.SlowFlush && now - _last.At < settings.SlowFlush / 4;
        if (writes.IsIdle || isRestOfSlowFlush)
        {
            return;
        }

        (_previous, _last) = (_last.Took, (Waited(now), now));
        _sick = Sustained(now) >= settings.SlowFlush ? _last : _sick;
    }

    public bool IsStalled(TimeSpan now) => Waited(now) >= settings.ElectionTimeout;

    /// <summary>
    /// The flush time by which a leader is judged: that of a stall, or the shorter of the last two. Healthy disks have
    /// a slow flush now and then, and each would otherwise cost an election.
    /// </summary>
    public TimeSpan Sustained(TimeSpan now) => IsStalled(now) ? Waited(now)
        : now - _last.At >= SlowPeriods * settings.HealthPeriod ? TimeSpan.Zero
        : _previous < _last.Took ? _previous : _last.Took;

    /// <summary>
    /// The flush time by which a successor is judged: the longest of the present one, the last two and a recent slow
    /// spell. Otherwise a disk that is slow in bursts would get the leadership back between any two of them.
    /// </summary>
    public TimeSpan Worst(TimeSpan now)
    {
        var since = now - (RememberedPeriods * settings.HealthPeriod);
        var last = _last.At > since ? Math.Max(_previous.Ticks, _last.Took.Ticks) : 0;
        return new TimeSpan(Math.Max(Math.Max(Waited(now).Ticks, last), _sick.At > since ? _sick.Took.Ticks : 0));
    }

    private TimeSpan Waited(TimeSpan now) => now - (writes.WaitingSince ?? now);
}
