using ActorEtcd.Persistence.Journal;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <content>Replays, trims, other writers and the close, in the middle of a write or of each other.</content>
public sealed partial class WalStepSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(700)]
    public void Replay_during_a_write_sees_only_durable_records(int length)
    {
        using var wal = Write(WalHarness.Open(_options), Unflushed);
        List<string> seen = [];
        _files.Before = step => seen = step == "flush" ? Replay(wal) : seen;
        Write(wal, new string('y', length));
        Assert.Equal([Unflushed], seen);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replay_skips_a_file_that_a_trim_is_deleting_but_none_that_is_lost(bool isGone)
    {
        var wal = Write(WalHarness.Open(_options), Unflushed, "trimmed", Unflushed);
        List<string> seen = [];
        _files.Before = step => seen = step == (isGone ? "flush directory" : "delete") ? Replay(wal) : seen;
        var trim = wal.TrimAsync(1);
        _writer.Turn();
        WalHarness.Finish(trim, "the trim");
        Assert.Equal([Unflushed], seen);

        _files.Files.Clear();
        Assert.Throws<FileNotFoundException>(() => Replay(wal));
        wal.Dispose();
        Assert.Empty(_files.OpenFiles);
    }

    [Fact]
    public void Trim_waits_for_the_one_before_it()
    {
        using var wal = Write(WalHarness.Open(_options), Unflushed, Unflushed);
        Task[] trims = [wal.TrimAsync(1), wal.TrimAsync(0)];
        Assert.False(trims[1].IsCompleted);
        _writer.Turn();
        WalHarness.Finish(Task.WhenAll(trims), "both trims");
    }

    [Fact]
    public void Trim_tells_the_mark_before_it_deletes_a_file()
    {
        var options = _options with { HighWaterMark = new RecordingMark(_files.Note) };
        using var wal = Write(WalHarness.Open(options), Unflushed, Unflushed);
        int before = _files.History().Length;

        var trim = wal.TrimAsync(1);
        _writer.Turn();
        WalHarness.Finish(trim, "the trim");

        string[] steps = ["release mark", "delete"];
        Assert.Equal(steps, _files.History().Skip(before).Where(steps.Contains));
    }

    [Fact]
    public void Trim_that_the_close_overtakes_leaves_its_files_to_the_next_start()
    {
        var options = _options with { HighWaterMark = new RecordingMark(_files.Note) };
        var wal = Write(WalHarness.Open(options), Unflushed, Unflushed);
        _writer.Held = [];
        var trim = wal.TrimAsync(1);
        wal.Dispose();
        string oldest = wal.Segments[0].Path;
        string[] untilClosed = _files.History();

        _writer.Held.ForEach(static work => work());
        WalHarness.Finish(trim, "the trim");

        Assert.Equal(untilClosed, _files.History());
        using var next = WalHarness.Open(_options);
        Assert.DoesNotContain(oldest, _files.Files.Keys);
    }

    [Fact]
    public void Flush_waits_for_the_writer_and_makes_no_batch_of_its_own()
    {
        using var wal = WalHarness.Open(_options);
        var flush = wal.FlushAsync();
        Assert.False(flush.IsCompleted);
        _writer.Turn();
        Assert.True(flush.IsCompletedSuccessfully);
        Assert.Empty(_writer.RecordsFlushed);
    }

    [Fact]
    public void Turn_of_an_actor_writes_nothing_beside_another_writer()
    {
        using var wal = WalHarness.Open(_options);
        var second = new SchedulingAppend();
        _files.Before = _ =>
        {
            _files.Before = null;
            Commit(wal, second);
            _writer.ActorTurn!.Run();
        };
        Write(wal, "a");
        Assert.Null(second.Segments);
    }

    [Fact]
    public void Failed_write_also_fails_the_appends_behind_it_and_raises_no_mark()
    {
        var mark = new RecordingMark();
        var wal = WalHarness.Open(_options with { HighWaterMark = mark });
        List<Task> appends = [wal.Append("a")];
        _files.Before = _ =>
        {
            _files.Before = null;
            appends.Add(wal.Append("b"));
            throw new IOException("write failed", IoError);
        };
        _writer.ActorTurn!.Run();
        List<string> laterSteps = [];
        _files.Before = laterSteps.Add;
        _writer.ActorTurn.Run();
        Assert.Empty(laterSteps);
        wal.Dispose();
        appends.ForEach(static append => Assert.Throws<WalFailedException>(() => WalHarness.Finish(append, "its end")));
        Assert.Equal(0, mark.Reached.Records);
        Assert.Empty(RecordsOf(_files));
    }

    [Fact]
    public void Close_writes_what_is_pending_takes_no_more_and_leaves_no_file_open()
    {
        var wal = Write(WalHarness.Open(_options), Unflushed, Unflushed);
        _writer.Turn();
        var pending = new SchedulingAppend();
        Commit(wal, pending);
        wal.Dispose();
        Assert.Equal((1, 1), pending.Segments);
        Assert.Throws<WalFailedException>(() => Commit(wal, pending));
        Assert.Empty(_files.OpenFiles);
    }

    [Fact]
    public void Close_during_a_write_keeps_the_lock_until_that_is_durable()
    {
        var wal = WalHarness.Open(_options);
        var closer = new Thread(wal.Dispose) { IsBackground = true };
        var waited = false;
        _files.Before = _ =>
        {
            _files.Before = null;
            closer.Start();
            SpinWait.SpinUntil(() => (closer.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0);
            waited = Record.Exception(() => _files.Lock(WalHarness.Directory)) is not null;
        };
        Write(wal, "a");
        Assert.True(closer.Join(WalHarness.WaitTimeout) && waited);
    }

    private static void Commit(WalWriter wal, PendingAppend pending)
    {
        using var append = wal.BeginAppend();
        append.Commit(pending);
    }
}
