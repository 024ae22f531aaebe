namespace ActorEtcd.Specs.Support;

/// <summary>A monotonic clock that runs slow or jumps, while its timers keep real time.</summary>
internal sealed class SkewedClock(int slowdown = 1) : TimeProvider
{
    private long _offset;

    /// <summary>Like a pause of the process: time has passed, and no timer has fired yet.</summary>
    public void Jump(TimeSpan time) => Interlocked.Add(ref _offset, (long)(time.TotalSeconds * TimestampFrequency));

    public override long GetTimestamp() => (base.GetTimestamp() / slowdown) + Interlocked.Read(ref _offset);
}
