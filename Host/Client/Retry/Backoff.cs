using System.Runtime.CompilerServices;

namespace ActorEtcd.Host.Client.Retry;

/// <summary>The pauses of a retry loop, which double from <paramref name="First"/> up to <paramref name="Max"/>.</summary>
internal sealed record Backoff(TimeSpan First, TimeSpan Max)
{
    public static Backoff Constant(TimeSpan pause) => new(pause, pause);

    /// <param name="retries">The number of earlier pauses since the last success.</param>
    public TimeSpan Pause(int retries) => new((long)Math.Min(Math.ScaleB(First.Ticks, retries), Max.Ticks));

    public Task WaitAsync(TimeProvider time, CancellationToken cancellation, int retries = 0)
        => Task.Delay(Pause(retries), time, cancellation);

    /// <summary>Ends early without an exception, for a loop that checks <paramref name="stop"/> itself.</summary>
    public ConfiguredTaskAwaitable WaitUnlessStoppedAsync(TimeProvider time, CancellationToken stop, int retries = 0)
        => WaitAsync(time, stop, retries).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
