namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Waits that continue on the thread that ends them, where those of the framework move to the thread pool. A simulation can therefore run
/// the follower and the promoter on one thread, and repeat a run exactly.
/// </summary>
internal static class Waiting
{
    private static readonly TimeSpan TurnInterval = TimeSpan.FromMilliseconds(5);

    public static async Task PauseAsync(this TimeProvider time, TimeSpan span, CancellationToken cancellationToken)
    {
        var elapsed = new TaskCompletionSource();
        using var timer = time.CreateTimer(static state => ((TaskCompletionSource)state!).TrySetResult(), elapsed, span, Timeout.InfiniteTimeSpan);
        await elapsed.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public static async Task EnterAsync(this SemaphoreSlim gate, TimeProvider time, CancellationToken cancellationToken)
    {
        while (!gate.Wait(0, cancellationToken))
        {
            await time.PauseAsync(TurnInterval, cancellationToken).ConfigureAwait(false);
        }
    }
}
