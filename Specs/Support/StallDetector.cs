using System.Diagnostics;

namespace ActorEtcd.Specs.Support;

/// <summary>
/// Detects machine stalls with a thread that wakes 100 times a second and a small disk write. Timing specs use it to distinguish
/// machine stalls from server delays.
/// </summary>
internal sealed class StallDetector : IDisposable
{
    /// <summary>Shorter stalls are ignored.</summary>
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan FlushPause = TimeSpan.FromMilliseconds(100);

    private readonly bool _isOfProcess;
    private readonly ManualResetEventSlim _isOver = new();
    private readonly TempDir _dir = new();
    private readonly Lock _gate = new();
    private readonly List<StallPeriod> _periods = [];
    private readonly Thread[] _threads;
    private long _lastTick = Stopwatch.GetTimestamp();
    private long _flushBegun;

    /// <param name="isOfProcess">
    /// Whether it counts as well when this process stalls, collecting garbage or with all threads of its pool taken: for what runs
    /// in it beside other specs.
    /// </param>
    public StallDetector(bool isOfProcess = false)
    {
        _isOfProcess = isOfProcess;
        _threads = [new Thread(WatchProcessor) { IsBackground = true }, new Thread(WatchDisk) { IsBackground = true }];
        Array.ForEach(_threads, static thread => thread.Start());
    }

    /// <summary>The longest CPU stall and the longest disk stall.</summary>
    public override string ToString() => $"the machine stalled for up to {Longest(ofDisk: false).TotalMilliseconds:F0} ms, "
        + $"its disk for up to {Longest(ofDisk: true).TotalMilliseconds:F0} ms";

    /// <summary>Whether a stall of at least the given duration overlapped the window before <paramref name="moment"/>.</summary>
    public bool Explains(DateTimeOffset moment, TimeSpan processorFor, TimeSpan diskFor, TimeSpan before) => Periods().Any(period =>
        period.Length >= (period.IsOfDisk ? diskFor : processorFor) && period.From <= moment && period.To >= moment - before);

    public void Dispose()
    {
        _isOver.Set();
        Array.ForEach(_threads, static thread => thread.Join());
        _isOver.Dispose();
        _dir.Dispose();
    }

    private TimeSpan Longest(bool ofDisk) =>
        Periods().Where(period => period.IsOfDisk == ofDisk).Select(static period => period.Length).DefaultIfEmpty().Max();

    private StallPeriod[] Periods()
    {
        lock (_gate)
        {
            // A stall may be in progress, or finished but not yet recorded.
            DateTimeOffset now = DateTimeOffset.UtcNow;
            TimeSpan tick = Stopwatch.GetElapsedTime(Volatile.Read(ref _lastTick)) - Tick;
            TimeSpan flush = Volatile.Read(ref _flushBegun) is > 0 and var begun ? Stopwatch.GetElapsedTime(begun) : TimeSpan.Zero;
            return [.. _periods, new StallPeriod(now - tick, now, IsOfDisk: false), new StallPeriod(now - flush, now, IsOfDisk: true)];
        }
    }

    private void WatchProcessor()
    {
        using var turn = new ManualResetEventSlim();
        TimeSpan pauses = GC.GetTotalPauseDuration();
        while (!_isOver.Wait(Tick))
        {
            if (_isOfProcess)
            {
                turn.Reset();
                ThreadPool.UnsafeQueueUserWorkItem(static turn => turn.Set(), turn, preferLocal: false);
                turn.Wait();
            }

            // GC pauses are not machine stalls: the code under test may run in this process.
            TimeSpan pausesNow = GC.GetTotalPauseDuration();
            TimeSpan own = _isOfProcess ? TimeSpan.Zero : pausesNow - pauses;
            Note(Stopwatch.GetElapsedTime(_lastTick) - Tick - own, isOfDisk: false);
            Volatile.Write(ref _lastTick, Stopwatch.GetTimestamp());
            pauses = pausesNow;
        }
    }

    private void WatchDisk()
    {
        byte[] page = new byte[4096];
        using FileStream file = File.Create(Path.Combine(_dir.Path, "probe"), bufferSize: 0);
        while (!_isOver.Wait(FlushPause))
        {
            long begun = Stopwatch.GetTimestamp();
            Volatile.Write(ref _flushBegun, begun);
            file.Position = 0;
            file.Write(page);
            file.Flush(flushToDisk: true);
            Note(Stopwatch.GetElapsedTime(begun), isOfDisk: true);
            Volatile.Write(ref _flushBegun, 0);
        }
    }

    private void Note(TimeSpan length, bool isOfDisk)
    {
        if (length < Least)
        {
            return;
        }

        DateTimeOffset now = DateTimeOffset.UtcNow;
        lock (_gate)
        {
            _periods.Add(new StallPeriod(now - length, now, isOfDisk));
        }
    }

    private readonly record struct StallPeriod(DateTimeOffset From, DateTimeOffset To, bool IsOfDisk)
    {
        public TimeSpan Length => To - From;
    }
}
