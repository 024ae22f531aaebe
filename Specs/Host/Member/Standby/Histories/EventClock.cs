namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>Virtual time that jumps from timer to timer, and runs each on the calling thread.</summary>
internal sealed class EventClock : TimeProvider
{
    private readonly PriorityQueue<Alarm, (TimeSpan Due, long Order)> _timers = new();
    private long _created;

    public TimeSpan Now { get; private set; } = TimeSpan.FromSeconds(1);

    /// <summary>How far the wall clock has been stepped.</summary>
    public TimeSpan Step { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Now.Ticks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddYears(50) + Now + Step;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Alarm(callback, state);
        if (dueTime != Timeout.InfiniteTimeSpan)
        {
            _timers.Enqueue(timer, (Now + dueTime, _created++));
        }

        return timer;
    }

    public void Run(TimeSpan span)
    {
        var end = Now + span;
        while (_timers.TryPeek(out var timer, out var at) && at.Due <= end)
        {
            _timers.Dequeue();
            Now = at.Due;
            timer.Fire();
        }

        Now = end;
    }

    /// <returns>Whether the condition came true in time.</returns>
    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = Now + limit; Now < end && !condition();)
        {
            Run(TimeSpan.FromMilliseconds(250));
        }

        return condition();
    }

    private sealed class Alarm(TimerCallback callback, object? state) : ITimer
    {
        private bool _isDisposed;

        public void Fire()
        {
            if (!_isDisposed)
            {
                callback(state);
            }
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException("timers fire once");

        public void Dispose() => _isDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
