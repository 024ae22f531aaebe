using System.Collections.Concurrent;
using System.Diagnostics;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>
/// Coordinates the clients of one run: assigns request numbers, limits the rate and records results. Warm-up requests are sent but not
/// recorded.
/// </summary>
internal sealed class LoadRun
{
    private const double NanosecondsPerSecond = 1e9;
    private static readonly double NanosecondsPerTick = NanosecondsPerSecond / Stopwatch.Frequency;

    private readonly BenchOptions _options;
    private readonly long _all;
    private readonly ConcurrentDictionary<string, long> _errors = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private long _issued;
    private long _finished;
    private long _measuredFrom;
    private ServerUsage _usageBefore;

    public LoadRun(BenchOptions options)
    {
        _options = options;
        _all = options.Total + options.Warmup;
        if (options.Warmup == 0)
        {
            BeginMeasuring();
        }
    }

    public LatencyHistogram Latencies { get; } = new();

    public long Finished => Volatile.Read(ref _finished);

    /// <summary>Takes the next request number; returns false once all requests are assigned.</summary>
    public bool TryTake(out long number)
    {
        number = Interlocked.Increment(ref _issued) - 1;
        if (number == _options.Warmup && number > 0)
        {
            BeginMeasuring();
        }

        return number < _all;
    }

    /// <summary>Waits for the rate limit, then returns the timestamp from which the request's latency is measured.</summary>
    public ValueTask<long> DueAsync(long number)
    {
        if (_options.Rate == 0)
        {
            return ValueTask.FromResult(Stopwatch.GetTimestamp());
        }

        long due = _start + (long)(number * (double)Stopwatch.Frequency / _options.Rate);
        TimeSpan wait = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), due);
        return wait <= TimeSpan.Zero ? ValueTask.FromResult(due) : WaitAsync(wait);
    }

    public void Succeeded(long number, long since)
    {
        Interlocked.Increment(ref _finished);
        if (number >= _options.Warmup)
        {
            Latencies.Record((long)((Stopwatch.GetTimestamp() - since) * NanosecondsPerTick));
        }
    }

    public void Failed(long number, Exception failure)
    {
        Interlocked.Increment(ref _finished);
        if (number >= _options.Warmup)
        {
            _errors.AddOrUpdate(failure.Message, 1, static (_, count) => count + 1);
        }
    }

    /// <summary>Waits for the clients while showing progress, then returns the results.</summary>
    public async Task<BenchResult> CompleteAsync(IEnumerable<Task> clients)
    {
        Task all = UnlessStalledAsync(Task.WhenAll(clients));
        await ProgressLine.ShowUntilAsync(all, _options.Command, () => Finished, _all);
        TimeSpan duration = Stopwatch.GetElapsedTime(_measuredFrom);
        ServerUsage usage = ServerUsage.Of(_options.ServerProcessIds);
        await all;
        return BenchResult.Of(_options, Latencies, _errors, duration, _usageBefore, usage);
    }

    private static async ValueTask<long> WaitAsync(TimeSpan wait)
    {
        await Task.Delay(wait).ConfigureAwait(false);

        // Measure from the actual wake-up, so that timer jitter does not count as server latency.
        return Stopwatch.GetTimestamp();
    }

    // A deadline on each request would be part of what is measured.
    private async Task UnlessStalledAsync(Task clients)
    {
        while (!clients.IsCompleted)
        {
            long before = Finished;
            await clients.WaitAsync(_options.Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!clients.IsCompleted && Finished == before)
            {
                throw new TimeoutException();
            }
        }

        await clients.ConfigureAwait(false);
    }

    private void BeginMeasuring()
    {
        _usageBefore = ServerUsage.Of(_options.ServerProcessIds);
        _measuredFrom = Stopwatch.GetTimestamp();
    }
}
