using System.Text;
using ActorEtcd.Dispatch;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using Akka.Dispatch;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <summary>A log without threads: the spec runs each turn of the writer, and so decides what a batch holds.</summary>
public sealed partial class WalStepSpec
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
        using var wal = OpenOnFullDiskAfterFailedFsync(_options);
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
        using var wal = OpenOnFullDiskAfterFailedFsync(_options with { AvailableBytes = static () => 600 });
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
        Commit(wal, pending);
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

    [Fact]
    public void Batch_recovered_on_a_full_disk_is_not_marked_and_survives_another_failed_fsync()
    {
        var mark = new RecordingMark();
        var options = _options with { HighWaterMark = mark, SpaceRetry = TimeSpan.Zero };
        using var wal = OpenOnFullDiskAfterFailedFsync(options);
        Assert.Equal(default, mark.Reached);
        DropPagesAtNextFsync(wal);
        Write(wal, "a", "b");
        Assert.Equal([Unflushed, "a", "b"], RecordsOf(_files.DurableCopy()));
    }

    [Fact]
    public void Start_writes_the_whole_last_batch_again_and_nothing_before_it()
    {
        using (var wal = Write(WalHarness.Open(_options), "a"))
        {
            wal.Append("b", "c");
        }

        _files.Journal.Clear();
        using var next = WalHarness.Open(_options);
        Assert.Contains($"write {2 * WalFrame.SizeOf(1)}", _files.History());
    }

    [Fact]
    public void First_batch_whose_fsync_finds_no_space_moves_to_a_file_of_full_size()
    {
        using var wal = WalHarness.Open(_options with { SpaceRetry = TimeSpan.Zero });
        _writer.Turn();
        RunOutOfSpaceAt("flush", "flush all");
        Write(wal, "a");
        Assert.Equal(["a"], RecordsOf(_files.DurableCopy()));
        Assert.Equal(_options.SegmentBytes, FileOf(wal, 0).Durable.Length);
        Assert.Contains("delete", _files.History());
        Assert.Single(_files.OpenFiles);
    }

    [Fact]
    public void Directory_fsync_without_space_is_fatal()
    {
        using var wal = WalHarness.Open(_options with { SpaceRetry = TimeSpan.Zero });
        RunOutOfSpaceAt("flush", "flush directory");
        AssertFatal(wal);
        Assert.Empty(_files.OpenFiles);
    }

    [Fact]
    public void Write_to_a_file_that_was_moved_away_is_fatal()
    {
        using var wal = WalHarness.Open(_options);
        _files.IsMoved = true;
        AssertFatal(wal);
    }

    [Fact]
    public void New_log_on_a_full_disk_fails_to_open_and_releases_the_lock()
    {
        RunOutOfSpaceAt("rename");
        Assert.Throws<IOException>(() => WalHarness.Open(_options));
        Assert.Empty(RecordsOf(_files));
    }

    [Theory]
    [InlineData(2000)]
    [InlineData(456, 456)]
    public void Records_that_fit_exactly_or_fit_no_file_stay_in_the_first(params int[] lengths)
    {
        using var wal = Write(WalHarness.Open(_options), [.. lengths.Select(static length => new string('x', length))]);
        Assert.Single(wal.Segments);
    }

    [Fact]
    public void Busy_writer_without_space_rotates_early_only_from_a_sole_file_that_is_nearly_full()
    {
        var (available, mark) = (long.MaxValue, new RecordingMark());
        using var wal = WalHarness.Open(
            _options with { AvailableBytes = () => available, SpaceRetry = TimeSpan.Zero, HighWaterMark = mark });
        available = 600;
        Assert.Single(Write(wal, new string('x', 552), "a").Segments);
        Assert.Equal(2, Write(wal, "b").Segments.Count);
        Assert.Equal((2, 0), (mark.Reached.Files, mark.Reached.ReservedBytes));
        Assert.Equal(2, Write(wal, new string('x', 300), new string('x', 300), "c").Segments.Count);
        Assert.Equal(_options.SegmentBytes, FileOf(wal, 1).Bytes.Length);
    }

    [Fact]
    public void Copy_of_a_large_file_takes_nothing_from_the_pages_whose_fsync_failed()
    {
        var large = new string('x', 1 << 20);
        using var wal = WalHarness.Open(_options with { SegmentBytes = large.Length + 4096, SpaceRetry = default });
        Write(wal, large);
        DropPagesAtNextFsync(wal);
        Write(wal, "a");
        Assert.Equal([large, "a"], RecordsOf(_files.DurableCopy()));
    }

    // The kernel may drop pages that it takes for clean.
    private void DropPagesAtNextFsync(WalWriter wal) => _files.Before = step =>
    {
        if (step == "flush")
        {
            (_files.Before, FileOf(wal, 0).Bytes) = (null, [.. FileOf(wal, 0).Durable]);
            throw new IOException("fsync failed", NoSpaceError);
        }
    };

    private void AssertFatal(WalWriter wal)
    {
        var append = wal.Append("a");
        _writer.Turn();
        Assert.Throws<WalFailedException>(() => WalHarness.Finish(append, "the append to fail"));
        Assert.Equal(1, ((RecordingFatalHandler)_options.FatalHandler).Count);
    }

    private static List<string> RecordsOf(MemoryFileSystem disk)
        => WalHarness.ReadAll(WalHarness.Options(disk)).Records;

    private static List<string> Replay(WalWriter wal, long fromSegment = 0)
    {
        List<string> records = [];
        wal.Read(fromSegment, (in record) => records.Add(Encoding.UTF8.GetString(record.Payload)));
        return records;
    }

    /// <summary>Writes each record as a batch of its own.</summary>
    private WalWriter Write(WalWriter wal, params string[] records)
    {
        foreach (var record in records)
        {
            wal.Append(record);
            Assert.True(_writer.Turn());
        }

        return wal;
    }

    private MemoryFileSystem.MemoryFile FileOf(WalWriter wal, Index segment)
        => _files.Files[wal.Segments[segment].Path];

    private void FailFsyncs(int error) => Fail("flush", error);

    private void Fail(string failing, int error)
        => _files.Before = step => _ = step == failing ? throw new IOException($"{step} failed", error) : 0;

    /// <summary>Each of these steps finds the disk full once, in this order.</summary>
    private void RunOutOfSpaceAt(params string[] steps)
    {
        var left = new Queue<string>(steps);
        _files.Before = step
            => _ = step == left.FirstOrDefault() ? throw new IOException(left.Dequeue(), NoSpaceError) : 0;
    }

    private WalWriter OpenOnFullDiskAfterFailedFsync(WalOptions options)
    {
        using (var failing = WalHarness.Open(_options))
        {
            FailFsyncs(IoError);
            failing.Append(Unflushed);
            Assert.False(_writer.Turn());
        }

        FailFsyncs(NoSpaceError);
        var wal = WalHarness.Open(options);
        _files.Before = null;
        Assert.Empty(RecordsOf(_files.DurableCopy()));
        return wal;
    }

    private sealed class RecordingMark(Action<string>? note = null) : IHighWaterMark
    {
        public WalPosition Reached { get; private set; }

        public bool Covers(string directory) => true;

        public void WalReached(WalPosition position) => Reached = position;

        public void BeforeTruncate() => note?.Invoke("lower mark");

        public void BeforeTrim(long firstKept) => note?.Invoke("release mark");

        public void CheckpointSaved(string path, ReadOnlySpan<byte> content) => throw new NotSupportedException();
    }

    private sealed class SchedulingAppend : PendingAppend
    {
        public int RanOn { get; private set; }

        public (long First, long Last)? Segments { get; private set; }

        protected internal override void Completed(long firstSegment, long lastSegment)
        {
            Segments = (firstSegment, lastSegment);
            InlineExecutor.Execute(new ActionRunnable(() => RanOn = Environment.CurrentManagedThreadId));
        }

        protected internal override void Failed(Exception cause) => Assert.Fail(cause.Message);
    }

    private sealed class Stepper : IWalThreads, IWalObserver
    {
        public Func<bool> Turn { get; private set; } = static () => false;

        public IRunnable? ActorTurn { get; private set; }

        public int Starts { get; private set; }

        public List<int> RecordsFlushed { get; } = [];

        /// <summary>If set, it gets the work that would run on another thread.</summary>
        public List<Action>? Held { get; set; }

        public int IdleMax => 0;

        public void StartWriter(Func<bool> turn) => (Turn, Starts) = (turn, Starts + 1);

        public bool TryWriteNext(IRunnable turn)
        {
            ActorTurn = turn;
            return false;
        }

        public Task Run(Action work)
        {
            if (Held is null)
            {
                work();
            }

            Held?.Add(work);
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
