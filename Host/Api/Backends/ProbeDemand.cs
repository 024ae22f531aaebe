using ActorEtcd.Concurrency;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>Spaces a client's probes, and lets it sleep while nothing depends on them.</summary>
/// <remarks>A probe is cheap, but each wakes four threads, and the runtime compiles again what has run often.</remarks>
internal sealed class ProbeDemand(TimeProvider time, TimeSpan idleInterval)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Longer than the usual period of a health check, so that each gets a fresh result.</summary>
    private const int ProbesAfterHealthCheck = 30;

    private volatile TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _probes;
    private long _healthWantedUntil;

    /// <summary>Called for each request, watch event and closed connection.</summary>
    public void OnActivity() => _wanted.TrySetResult();

    public void OnHealthCheck()
    {
        Volatile.Write(ref _healthWantedUntil, Volatile.Read(ref _probes) + ProbesAfterHealthCheck);
        OnActivity();
    }

    /// <summary>Completes when the next probe is due, or at the cancellation.</summary>
    public async Task WaitAsync(bool mayIdle, CancellationToken stop)
    {
        var isHealthWanted = Interlocked.Increment(ref _probes) <= Volatile.Read(ref _healthWantedUntil);
        if (mayIdle && !isHealthWanted && idleInterval > Interval)
        {
            await _wanted.Task.WaitAsync(idleInterval - Interval, time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await time.DelayAsync(Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
