using ActorEtcd.Persistence.Journal;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <summary>A log whose disk is full for a while.</summary>
public sealed class WalSpaceSpec
{
    private const int NoSpaceError = 28;

    private static readonly string[] Large = [new('x', 600), new('y', 600), new('z', 600)];

    private readonly MemoryFileSystem _files = new();
    private readonly SpaceObserver _capacity = new();
    private readonly WalOptions _options;

    public WalSpaceSpec() => _options = WalHarness.Options(_files) with
    {
        Observer = _capacity,
        SpaceRetry = TimeSpan.FromMilliseconds(5),
    };

    private RecordingFatalHandler Fatal => (RecordingFatalHandler)_options.FatalHandler;

    [Theory]
    [InlineData("write")]
    [InlineData("create")]
    [InlineData("reserve")]
    [InlineData("truncate")]
    [InlineData("rename")]
    public void Step_without_space_is_done_again_until_there_is_some_and_nothing_is_lost(string step)
    {
        string[] all = ["good", .. Large, "after"];
        using (var wal = WalHarness.Open(_options))
        {
            wal.AppendBatch(all[0]);
            var isFull = true;
            _files.Before = operation => FailIf(Volatile.Read(ref isFull) && operation.StartsWith(step, StringComparison.Ordinal));
            var appends = Large.Select(text => wal.Append(text)).ToArray();
            WalHarness.Finish(_capacity.IsNone, "the log to be out of disk space");
            Assert.False(appends[^1].IsCompleted);

            // A power failure now preserves all acknowledged writes and possibly some in flight.
            var acknowledged = 1 + appends.Count(static append => append.IsCompletedSuccessfully);
            var found = WalHarness.ReadAll(WalHarness.Options(_files.Copy())).Records;
            Assert.InRange(found.Count, acknowledged, all.Length);
            Assert.Equal(all.Take(found.Count), found);

            Volatile.Write(ref isFull, false);
            WalHarness.Finish(Task.WhenAll(appends), "the appends to be durable");
            wal.AppendBatch(all[^1]);
            Assert.NotEqual(WalSpace.None, _capacity.Last);
        }

        Assert.Equal(0, Fatal.Count);
        _files.Before = null;
        Assert.Equal(all, WalHarness.ReadAll(WalHarness.Options(_files)).Records);
    }

    [Fact]
    public void Log_that_always_has_space_reports_no_change()
    {
        using (var wal = WalHarness.Open(_options))
        {
            Array.ForEach(Large, text => wal.AppendBatch(text));
        }

        Assert.Equal(0, _capacity.Changes);
    }

    [Fact]
    public void Closing_ends_the_wait_and_acknowledges_nothing()
    {
        var wal = WalHarness.Open(_options);
        wal.AppendBatch("good");
        _files.Before = static operation => FailIf(operation.StartsWith("write", StringComparison.Ordinal));
        var append = wal.Append("lost");
        WalHarness.Finish(_capacity.IsNone, "the log to be out of disk space");

        WalHarness.Finish(Task.Run(wal.Dispose), "the log to close");

        Assert.Throws<WalFailedException>(() => WalHarness.Finish(append, "the append to fail"));
        Assert.Equal(0, Fatal.Count);
        _files.Before = null;
        Assert.Equal(["good"], WalHarness.ReadAll(WalHarness.Options(_files)).Records);
    }

    /// <summary>Retrying a failed fsync proves nothing: like Linux, the in-memory file system discards the dirty state.</summary>
    [Theory]
    [InlineData("flush", 1)]
    [InlineData("flush", 4)]
    [InlineData("flush all", 1)]
    [InlineData("flush all", 2)]
    [InlineData("flush all", 3)]
    [InlineData("flush all", 5)]
    public void Fsync_on_a_full_disk_switches_to_a_fresh_file_and_acknowledged_writes_survive_a_power_loss(string flush, int times)
    {
        string[] all = ["good", .. Large, "after", .. Large, "last"];
        using (var wal = WalHarness.Open(_options))
        {
            wal.AppendBatch(all[0]);
            var left = times;
            _files.Before = operation => FailIf(operation == flush && Interlocked.Decrement(ref left) >= 0);
            for (var next = 1; next < all.Length; next++)
            {
                wal.AppendBatch(all[next]);
                Assert.Equal(all.Take(next + 1), WalHarness.ReadAll(WalHarness.Options(_files.DurableCopy())).Records);
                for (var seed = 0; seed < 10; seed++)
                {
                    var crashed = _files.CrashedCopy(new Random(seed));
                    Assert.Equal(all.Take(next + 1), WalHarness.ReadAll(WalHarness.Options(crashed)).Records);
                }
            }

            Assert.True(left < 0, $"{left} flushes have not failed");
        }

        Assert.Equal(0, Fatal.Count);
        _files.Before = null;
        Assert.Equal(all, WalHarness.ReadAll(WalHarness.Options(_files)).Records);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(0)]
    public void Fsync_that_fails_for_another_reason_is_fatal(int error)
    {
        using var wal = WalHarness.Open(_options);
        _files.Before = operation =>
        {
            if (operation == "flush")
            {
                throw new IOException("the disk is broken") { HResult = error };
            }
        };
        var append = wal.Append("b");

        Assert.Throws<WalFailedException>(() => WalHarness.Finish(append, "the append to fail"));
        Assert.Equal(1, Fatal.Count);
    }

    [Fact]
    public void Batch_whose_fsync_failed_is_written_again_by_the_next_start()
    {
        using (var wal = WalHarness.Open(_options))
        {
            wal.AppendBatch("good");
            _files.Before = static operation => _ = operation == "flush" ? throw new IOException("Input/output error", 5) : 0;
            Assert.Throws<WalFailedException>(() => wal.AppendBatch("only in the page cache"));
        }

        _files.Before = null;
        var recovered = WalHarness.ReadAll(_options).Records;

        Assert.Equal(["good", "only in the page cache"], recovered);
        Assert.Equal(recovered, WalHarness.ReadAll(WalHarness.Options(_files.DurableCopy())).Records);
    }

    [Fact]
    public void Fsync_without_space_for_long_acknowledges_nothing_and_a_loss_of_power_meanwhile_loses_nothing()
    {
        using var wal = WalHarness.Open(_options);
        wal.AppendBatch("good");
        var isFull = true;
        _files.Before = operation => FailIf(Volatile.Read(ref isFull) && operation.StartsWith("flush", StringComparison.Ordinal));
        var append = wal.Append("waits");
        WalHarness.Finish(_capacity.IsNone, "the log to be out of disk space");
        Assert.False(append.IsCompleted);
        Assert.Equal("good", WalHarness.ReadAll(WalHarness.Options(_files.DurableCopy())).Records[0]);

        Volatile.Write(ref isFull, false);
        WalHarness.Finish(append, "the append to be durable");
        Assert.Equal(["good", "waits"], WalHarness.ReadAll(WalHarness.Options(_files.DurableCopy())).Records);
    }

    [Fact]
    public void Log_that_is_opened_without_space_for_the_rest_of_its_segment_continues_when_there_is_some()
    {
        using (var wal = WalHarness.Open(_options))
        {
            wal.AppendBatch("good");
        }

        // Simulate a crash during a write: the file is truncated and loses its preallocated space.
        var last = _files.Files.Single(static file => file.Key.EndsWith(".wal", StringComparison.Ordinal)).Value;
        last.Bytes = last.Bytes[..^200];
        var isFull = true;
        _files.Before = operation => FailIf(
            Volatile.Read(ref isFull) && (operation is "reserve" || operation.StartsWith("write", StringComparison.Ordinal)));
        using (var wal = WalHarness.Open(_options))
        {
            var append = wal.Append("after");
            WalHarness.Finish(_capacity.IsNone, "the log to be out of disk space");
            Volatile.Write(ref isFull, false);
            WalHarness.Finish(append, "the append to be durable");
        }

        Assert.Equal(["good", "after"], WalHarness.ReadAll(WalHarness.Options(_files)).Records);
    }

    private static void FailIf(bool isFull)
    {
        if (isFull)
        {
            throw new IOException("No space left on device") { HResult = NoSpaceError };
        }
    }
}
