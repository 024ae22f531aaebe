namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>The clock of <see cref="SimScheduler"/>, for code outside the actors. Its timers fire once.</summary>
internal sealed class SimTime(SimMember member, int runNumber) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => member.Clock.Ticks;

    public override DateTimeOffset GetUtcNow() => member.UtcNow;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        member.World.Check(period == Timeout.InfiniteTimeSpan, "a periodic timer is not simulated");
        var timer = new SingleTimer(() => callback(state));
        member.After(runNumber, dueTime / member.ClockRate, timer.Fire);
        return timer;
    }

    private sealed class SingleTimer(Action? action) : ITimer
    {
        public void Fire() => action?.Invoke();

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => action = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
