using ActorEtcd.Dispatch;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;

namespace ActorEtcd.Host.Server;

/// <summary>
/// An Akka scheduler that wakes only when a timer is due. Akka's default wakes a hundred times a second, even when the member is idle.
/// </summary>
internal sealed class DueTimeScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    /// <summary>.NET timers are limited to seven weeks, so longer delays take several steps.</summary>
    private static readonly TimeSpan TurnMax = TimeSpan.FromDays(40);

    /// <summary>Periodic timers whose interval is a multiple of this start on a multiple, and so share their wake-ups.</summary>
    private static readonly TimeSpan Slot = TimeSpan.FromMilliseconds(250);

    private readonly TimeProvider _time;
    private readonly long _startedAt;
    private volatile bool _isStopped;

    /// <summary>The constructor that Akka calls by reflection.</summary>
    public DueTimeScheduler(Akka.Configuration.Config config, ILoggingAdapter log)
        : this(config, log, TimeProvider.System)
    {
    }

    internal DueTimeScheduler(Akka.Configuration.Config config, ILoggingAdapter log, TimeProvider time)
        : base(config, log)
    {
        _time = time;
        _startedAt = time.GetTimestamp();
    }

    public override TimeSpan MonotonicClock => _time.GetElapsedTime(_startedAt);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => _time.GetLocalNow();

    /// <summary>Drops pending timers, whose receivers have stopped.</summary>
    public void Dispose() => _isStopped = true;

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(delay, Timeout.InfiniteTimeSpan, () => Deliver(receiver, message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(initialDelay, interval, () => Deliver(receiver, message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(delay, Timeout.InfiniteTimeSpan, action, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(delay, Timeout.InfiniteTimeSpan, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action.Run, cancelable);

    private void Schedule(TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable)
    {
        if (_isStopped)
        {
            throw new SchedulerException("cannot schedule: the actor system has stopped");
        }

        if (delay >= Slot && delay < TurnMax && interval.Ticks % Slot.Ticks == 0)
        {
            delay += TimeSpan.FromTicks((Slot.Ticks - ((MonotonicClock + delay).Ticks % Slot.Ticks)) % Slot.Ticks);
        }

        new Entry(this, action, interval).Start(delay, cancelable?.Token ?? CancellationToken.None);
    }

    /// <summary>The receiver runs on the timer's pool thread: waking another costs more than most ticks.</summary>
    private static void Deliver(ICanTell receiver, object message, IActorRef sender)
    {
        InlineExecutor.Open(isBrief: true);
        try
        {
            receiver.Tell(message, sender);
        }
        finally
        {
            InlineExecutor.Run();
        }
    }

    /// <summary>Round up: timers truncate to milliseconds, and nothing may run before it is due.</summary>
    private static TimeSpan WholeMilliseconds(TimeSpan time) => TimeSpan.FromMilliseconds(Math.Ceiling(time.TotalMilliseconds));

    private sealed class Entry
    {
        private readonly DueTimeScheduler _scheduler;
        private readonly Action _action;
        private readonly TimeSpan _interval;
        private readonly ITimer _timer;
        private TimeSpan _left;
        private CancellationTokenRegistration _cancellation;

        public Entry(DueTimeScheduler scheduler, Action action, TimeSpan interval)
        {
            _scheduler = scheduler;
            _action = action;
            _interval = interval;
            _timer = scheduler._time.CreateTimer(
                static entry => ((Entry)entry!).Run(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void Start(TimeSpan delay, CancellationToken cancellation)
        {
            _cancellation = cancellation.UnsafeRegister(static entry => ((Entry)entry!)._timer.Dispose(), this);
            Wait(delay);
        }

        private void Wait(TimeSpan delay)
        {
            TimeSpan turn = delay < TurnMax ? delay : TurnMax;
            _left = delay - turn;
            _timer.Change(
                WholeMilliseconds(turn),
                _left == TimeSpan.Zero && _interval <= TurnMax ? WholeMilliseconds(_interval) : Timeout.InfiniteTimeSpan);
        }

        private void Run()
        {
            // The callback may already have been queued when it was cancelled.
            if (!_scheduler._isStopped && !_cancellation.Token.IsCancellationRequested && GoesOn())
            {
                return;
            }

            _cancellation.Unregister();
            _timer.Dispose();
        }

        private bool GoesOn()
        {
            if (_left > TimeSpan.Zero)
            {
                Wait(_left);
                return true;
            }

            if (!HasRun() || _interval == Timeout.InfiniteTimeSpan)
            {
                return false;
            }

            if (_interval > TurnMax)
            {
                Wait(_interval);
            }

            return true;
        }

        private bool HasRun()
        {
            try
            {
                _action();
                return true;
            }
            catch (Exception error)
            {
                _scheduler.Log.Error(error, "A scheduled action failed and will not be repeated");
                return false;
            }
        }
    }
}
