using ActorEtcd.Dispatch;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using Akka.Dispatch;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <summary>A log without threads: the spec runs each turn of the writer, and so decides what a batch holds.</summary>
public sealed class WalStepSpec
{
    private const int IoError = 5;
    private const int NoSpaceError = 28;

    private static readonly string Unflushed = new('x', 700);

    private readonly MemoryFileSystem _files = new();
    private readonly Stepper _writer = new();
    private readonly WalOptions _options;

    public WalStepSpec() => _options = WalHarness.Options(_files) with
    {
        Threads = _writer,
        Observer = _writer,
        SpaceRetry = TimeSpan.FromHours(1),
    };

    [Fact]
    public void Batch_recovered_on_a_full_disk_is_durable_before_the_next_is_written()
    {
        using var wal = OpenOnFullDiskAfterFailedFsync();
        var beforeLastWrite = _files.DurableCopy();
        _files.Before = step => beforeLastWrite = step == "flush" ? beforeLastWrite : _files.DurableCopy();
        wal.Append("next");
        _writer.Turn();
        Assert.Equal([Unflushed], RecordsOf(beforeLastWrite));
        Assert.Equal([Unflushed, "next"], RecordsOf(_files.DurableCopy()));
    }

    [Fact]
    public void Batch_recovered_on_a_full_disk_is_durable_after_an_early_rotation()
    {
        using var wal = OpenOnFullDiskAfterFailedFsync(availableBytes: 600);
        _writer.Turn();
        Assert.Equal(2, wal.Segments.Count);
        Assert.Equal([Unflushed], RecordsOf(_files.DurableCopy()));
    }

    [Fact]
    public void Batch_of_several_segments_fills_each_and_is_reported_once()
    {
        var perSegment = (int)(_options.SegmentBytes - WalSegmentHeader.Size) / WalFrame.SizeOf(100);
        using var wal = WalHarness.Open(_options);
        wal.Append([.. Enumerable.Repeat(new string('x', 100), 3 * perSegment)]);
        _writer.Turn();
        Assert.Equal(3, wal.Segments.Count);
        Assert.Equal([3 * perSegment], _writer.RecordsFlushed);
    }

    [Fact]
    public void Turn_runs_what_its_completion_schedules_and_wakes_no_other_thread()
    {
        using var wal = WalHarness.Open(_options);
        var pending = new SchedulingAppend();
        using (var append = wal.BeginAppend())
        {
            append.Commit(pending);
        }

        var starts = _writer.Starts;
        _writer.Turn();
        Assert.Equal((Environment.CurrentManagedThreadId, starts), (pending.RanOn, _writer.Starts));
    }

    [Fact]
    public void Fsync_that_fails_while_the_log_closes_is_fatal()
    {
        var wal = WalHarness.Open(_options);
        var append = wal.Append("a");
        FailFsyncs(IoError);
        wal.Dispose();
        Assert.Throws<WalFailedException>(() => WalHarness.Finish(append, "the append to fail"));
        Assert.Equal(1, ((RecordingFatalHandler)_options.FatalHandler).Count);
    }

    [Fact]
    public void Trim_that_removes_nothing_waits_for_no_write()
    {
        using var wal = WalHarness.Open(_options);
        Assert.True(wal.TrimAsync(wal.Segments[0].Sequence).IsCompletedSuccessfully);
    }

    [Fact]
    public void Small_file_without_space_for_a_successor_grows_by_half_a_segment()
    {
        var available = 256L;
        using var wal = WalHarness.Open(_options with { AvailableBytes = () => available });
        available = 600;
        _writer.Turn();
        Assert.Equal(WalSegmentHeader.Size + 512, _files.Files[wal.Segments[0].Path].Bytes.Length);
    }

    [Fact]
    public void Log_that_is_opened_raises_the_high_water_mark()
    {
        var mark = new RecordingMark();
        using var wal = WalHarness.Open(_options with { HighWaterMark = mark });
        Assert.Equal((1, _options.SegmentBytes), (mark.Reached.Files, mark.Reached.ReservedBytes));
    }

    [Fact]
    public void Log_that_is_closed_again_leaves_its_successor_the_lock()
    {
        var closed = WalHarness.Open(_options);
        closed.Dispose();
        using var successor = WalHarness.Open(_options);
        closed.Dispose();
        Assert.Throws<DirectoryLockedException>(() => WalHarness.Open(_options));
    }

    private static List<string> RecordsOf(MemoryFileSystem disk)
        => WalHarness.ReadAll(WalHarness.Options(disk)).Records;

    private void FailFsyncs(int error)
        => _files.Before = step => _ = step == "flush" ? throw new IOException("fsync failed", error) : 0;

    private WalWriter OpenOnFullDiskAfterFailedFsync(long availableBytes = long.MaxValue)
    {
        using (var failing = WalHarness.Open(_options))
        {
            FailFsyncs(IoError);
            failing.Append(Unflushed);
            Assert.False(_writer.Turn());
        }

        FailFsyncs(NoSpaceError);
        var wal = WalHarness.Open(_options with { AvailableBytes = () => availableBytes });
        _files.Before = null;
        Assert.Empty(RecordsOf(_files.DurableCopy()));
        return wal;
    }

    private sealed class RecordingMark : IHighWaterMark
    {
        public WalPosition Reached { get; private set; }

        public bool Covers(string directory) => true;

        public void WalReached(WalPosition position) => Reached = position;

        public void BeforeTruncate() => throw new NotSupportedException();

        public void CheckpointSaved(string path, ReadOnlySpan<byte> content) => throw new NotSupportedException();
    }

    private sealed class SchedulingAppend : PendingAppend
    {
        public int RanOn { get; private set; }

        protected internal override void Completed(long firstSegment, long lastSegment)
            => InlineExecutor.Execute(new ActionRunnable(() => RanOn = Environment.CurrentManagedThreadId));

        protected internal override void Failed(Exception cause) => Assert.Fail(cause.Message);
    }

    private sealed class Stepper : IWalThreads, IWalObserver
    {
        public Func<bool> Turn { get; private set; } = static () => false;

        public int Starts { get; private set; }

        public List<int> RecordsFlushed { get; } = [];

        public int IdleMax => 0;

        public void StartWriter(Func<bool> turn) => (Turn, Starts) = (turn, Starts + 1);

        public bool TryWriteNext(IRunnable turn) => false;

        public Task Run(Action work)
        {
            work();
            return Task.CompletedTask;
        }

        public void Flushed(TimeSpan duration, long bytes, int records) => RecordsFlushed.Add(records);

        public void SegmentOpened(long sequence)
        {
        }

        public void SpaceChanged(WalSpace space, string reason)
        {
        }
    }
}
