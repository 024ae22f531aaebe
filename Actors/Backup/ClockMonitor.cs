namespace ActorEtcd.Backup;

/// <summary>A jump of the time of day. The times within its bounds were shown twice, or never, or by a clock that may have been wrong.</summary>
/// <param name="Index">The last entry before the jump.</param>
/// <param name="By">Negative if the clock was set back.</param>
internal sealed record ClockStep(long Index, DateTimeOffset From, DateTimeOffset To, TimeSpan By);

/// <summary>Reads the time of day for the backup, and finds its steps by comparing it with monotonic time. Thread-safe.</summary>
internal sealed class ClockMonitor(TimeProvider clock)
{
    /// <summary>Smaller steps and differences between clocks are ignored.</summary>
    public static readonly TimeSpan Resolution = TimeSpan.FromSeconds(1);

    private const int StepsMax = 1024;

    private readonly Lock _gate = new();
    private readonly List<(ClockStep Step, long Timestamp)> _steps = [];
    private (DateTimeOffset Time, long Timestamp)? _stamped;
    private long _count;

    /// <summary>How many steps were found.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>The time for the entries after an index.</summary>
    public DateTimeOffset Stamp(long index)
    {
        lock (_gate)
        {
            var (time, timestamp, by) = Read();
            if (by != TimeSpan.Zero)
            {
                // The step is somewhere between the two readings, by either clock.
                var last = _stamped!.Value.Time;
                _steps.RemoveRange(0, _steps.Count == StepsMax ? 1 : 0);
                _steps.Add((by > TimeSpan.Zero ? new ClockStep(index, last, time, by) : new ClockStep(index, last + by, time - by, by), timestamp));
                _count++;
            }

            _stamped = (time, timestamp);
            return time;
        }
    }

    /// <summary>
    /// A step back makes archived times ambiguous even if no entry follows. A step forward matters only with the next entry, and not at
    /// all if it is corrected before.
    /// </summary>
    public void FindStepBack(long index)
    {
        lock (_gate)
        {
            if (Read().By < TimeSpan.Zero)
            {
                Stamp(index);
            }
        }
    }

    /// <summary>The steps after the first few, and the <see cref="Count"/> that includes them.</summary>
    public (ClockStep[] Steps, long Count) StepsAfter(long count)
    {
        lock (_gate)
        {
            return ([.. _steps.TakeLast((int)Math.Min(StepsMax, _count - count)).Select(static found => found.Step)], _count);
        }
    }

    /// <summary>The time that has really passed since an entry was stamped.</summary>
    public TimeSpan Since(long index, DateTimeOffset time)
    {
        lock (_gate)
        {
            var (now, _, by) = Read();
            return _steps.Where(found => found.Step.Index >= index).Aggregate(now - by - time, static (since, found) => since - found.Step.By);
        }
    }

    /// <summary>The time of day without the recent steps forward, by which nothing may look older than it is.</summary>
    public DateTimeOffset NowWithoutStepsOf(TimeSpan period)
    {
        lock (_gate)
        {
            var (now, _, pending) = Read();
            var skipped = _steps.Where(found => clock.GetElapsedTime(found.Timestamp) < period).Aggregate(pending, static (sum, found) => sum + found.Step.By);
            return skipped > TimeSpan.Zero ? now - skipped : now;
        }
    }

    // Both clocks, and by how much they have come apart since the last stamp.
    private (DateTimeOffset Time, long Timestamp, TimeSpan By) Read()
    {
        while (true)
        {
            var (timestamp, time) = (clock.GetTimestamp(), clock.GetUtcNow());
            var by = _stamped is var (then, at) ? time - then - clock.GetElapsedTime(at, timestamp) : TimeSpan.Zero;

            // A pause between the two readings would look like a step.
            if ((_stamped is not null && by.Duration() <= Resolution) || clock.GetElapsedTime(timestamp) < Resolution / 10)
            {
                return (time, timestamp, by.Duration() > Resolution ? by : TimeSpan.Zero);
            }
        }
    }
}
