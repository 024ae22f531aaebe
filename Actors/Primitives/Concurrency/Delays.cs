namespace ActorEtcd.Concurrency;

/// <summary>Delays on an injected clock.</summary>
internal static class Delays
{
    /// <summary>The pause between a failed request and the next attempt.</summary>
    public static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(100);

    /// <summary>Limits a delay to what timers accept: a TTL can be centuries.</summary>
    public static TimeSpan Clamp(TimeSpan delay) => new(Math.Clamp(delay.Ticks, TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerDay));

    public static async Task DelayAsync(this TimeProvider time, TimeSpan delay, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Clamp(delay), time);
        await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>For a delay that is usually cut short, because an exception costs as much as a request.</summary>
    /// <returns>False if it was stopped.</returns>
    public static async Task<bool> TryDelayAsync(this TimeProvider time, TimeSpan delay, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Clamp(delay), time);
        using var stopping = stop.Register(timer.Dispose);
        return await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false);
    }
}
