namespace ActorEtcd.Host.Api.Workers;

/// <summary>
/// One-shot timers that do not use the thread pool, which an application can starve. A thread runs a callback only
/// once another is free for the next, so a callback that blocks delays no other. Idle threads exit.
/// </summary>
internal sealed class DedicatedTimers : TimeProvider
{
    public static readonly DedicatedTimers Shared = new();

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);

    private readonly object _gate = new();
    private readonly SortedSet<OneShot> _pending = new(
        Comparer<OneShot>.Create(static (left, right) => left.Order.CompareTo(right.Order)));

    private long _scheduled;
    private int _freeThreads;

    private TimeSpan Now => GetElapsedTime(0);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new OneShot(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    private bool Schedule(OneShot timer, TimeSpan delay)
    {
        lock (_gate)
        {
            _pending.Remove(timer);
            if (delay != Timeout.InfiniteTimeSpan && !timer.IsDisposed)
            {
                timer.Order = (Now + delay, ++_scheduled);
                _pending.Add(timer);
                if (_pending.Min == timer)
                {
                    WakeThread();
                }
            }

            return !timer.IsDisposed;
        }
    }

    private void WakeThread()
    {
        if (_freeThreads == 0)
        {
            new Thread(Run) { IsBackground = true, Name = "etcd-deadlines" }.UnsafeStart();
            _freeThreads++;
        }

        Monitor.Pulse(_gate);
    }

    private void Run()
    {
        while (TakeDue() is { } timer)
        {
            timer.Fire();
            lock (_gate)
            {
                _freeThreads++;
            }
        }
    }

    /// <returns>Null if the thread is no longer needed.</returns>
    private OneShot? TakeDue()
    {
        lock (_gate)
        {
            var idleUntil = Now + IdleTimeout;
            while (true)
            {
                var wait = _pending.Min?.Order.Due - Now ?? IdleTimeout;
                var isDue = wait <= TimeSpan.Zero;
                var isSpare = Now >= idleUntil && (_freeThreads > 1 || _pending.Count == 0);
                if (isDue || isSpare)
                {
                    return Leave(isDue ? _pending.Min : null);
                }

                Monitor.Wait(_gate, (int)Math.Ceiling(Math.Min(wait.TotalMilliseconds, IdleTimeout.TotalMilliseconds)));
            }
        }
    }

    // The other free threads may be waiting for a later time than that of the next timer.
    private OneShot? Leave(OneShot? taken)
    {
        _freeThreads--;
        if (taken is not null)
        {
            _pending.Remove(taken);
        }

        if (_pending.Count > 0)
        {
            WakeThread();
        }

        return taken;
    }

    private sealed class OneShot(DedicatedTimers owner, Action callback) : ITimer
    {
        public (TimeSpan Due, long Number) Order { get; set; }

        public bool IsDisposed { get; private set; }

        public void Fire() => callback();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
            return owner.Schedule(this, dueTime);
        }

        public void Dispose()
        {
            IsDisposed = true;
            owner.Schedule(this, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
