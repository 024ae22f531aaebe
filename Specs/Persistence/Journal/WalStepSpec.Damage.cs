using ActorEtcd.Persistence.Journal;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <content>What the next start makes of files that have changed.</content>
public sealed partial class WalStepSpec
{
    private const int Start = WalSegmentHeader.Size;

    [Theory]
    [InlineData(4, false, false)]
    [InlineData(5, false, true)]
    [InlineData(5, true, true)]
    [InlineData(6, false, true)]
    [InlineData(6, true, false)]
    [InlineData(7, false, false)]
    public void Hole_after_batch_5_is_torn_only_if_the_next_record_can_share_it(uint batch, bool isStart, bool isTorn)
        => Assert.Equal(isTorn, WalTail.Judge([.. new byte[512], .. Frame(0, batch, isStart)], 0, lastBatch: 5).IsTorn);

    [Theory]
    [InlineData(504, true)]
    [InlineData(496, false)]
    public void Zeros_count_as_unwritten_only_if_they_are_the_records_whole_share_of_a_sector(long offset, bool isBlank)
        => Assert.Equal(isBlank, WalTail.HasBlankSector([.. new byte[8], 1], offset));

    [Theory]
    [InlineData("new")]
    [InlineData("opened again")]
    [InlineData("rotated early")]
    public void First_batch_of_a_writer_may_be_torn_only_until_the_next_is_written(string log)
    {
        var available = long.MaxValue;
        var wal = WalHarness.Open(_options with { AvailableBytes = () => available });
        string[] before = log == "new" ? [] : ["a", "b", Unflushed];
        Write(wal, before);
        if (log == "opened again")
        {
            wal.Dispose();
            wal = WalHarness.Open(_options);
        }
        else if (log == "rotated early")
        {
            available = 600;
            _writer.Turn();
            Assert.Equal(2, wal.Segments.DistinctBy(static segment => segment.Path).Count());
        }

        using var open = wal;
        wal.Append("lost", "kept");
        _writer.Turn();
        var bytes = FileOf(wal, ^1).Bytes;
        var lost = bytes.AsSpan(bytes.AsSpan().IndexOf("lost"u8) - WalFrame.HeaderSize, WalFrame.SizeOf(4));
        Assert.Equal((uint)before.Length + 1, WalFrame.Batch(lost));
        lost.Clear();
        Assert.Equal(before, RecordsOf(_files.Copy()));
        Write(wal, "later");
        Assert.Throws<WalCorruptedException>(() => RecordsOf(_files.Copy()));
    }

    [Theory]
    [InlineData(1, WalHarness.Text, 2000, "does not follow")]
    [InlineData(0, WalRecordTypes.Trim, 16, "invalid length")]
    [InlineData(0, 0, 8, "checksum")]
    public void Intact_record_that_this_log_cannot_have_written_is_corrupt(uint chain, byte type, int size, string why)
    {
        using var wal = WalHarness.Open(_options);
        FileOf(wal, 0).Bytes = [.. FileOf(wal, 0).Bytes[..Start], .. Frame(size, 1, isStart: false, type, chain)];
        AssertCorrupt(why);
    }

    [Fact]
    public void Record_with_a_huge_length_is_corrupt_for_a_start_and_for_a_replay()
    {
        using var wal = Write(WalHarness.Open(_options), Unflushed, Unflushed);
        FileOf(wal, 0).Bytes[Start + 11] = 0x80;
        AssertCorrupt("invalid record header");
        Assert.Throws<WalCorruptedException>(() => Replay(wal));
        Assert.Equal([Unflushed], Replay(wal, fromSegment: 1));
    }

    [Fact]
    public void Empty_record_at_the_very_end_of_a_file_is_kept()
    {
        using var wal = Write(WalHarness.Open(_options), Unflushed, "", Unflushed);
        Assert.Equal([Unflushed, "", Unflushed], RecordsOf(_files.DurableCopy()));
    }

    [Fact]
    public void Older_file_whose_end_is_blank_is_corrupt()
    {
        using var wal = Write(WalHarness.Open(_options), Unflushed, Unflushed);
        FileOf(wal, 0).Bytes.AsSpan(Start).Clear();
        AssertCorrupt("records are missing before its end");
    }

    [Fact]
    public void File_that_begins_with_another_record_number_is_corrupt()
    {
        using var wal = WalHarness.Open(_options);
        FileOf(wal, 0).Bytes = FileOf(wal, 0).Bytes[..Start];
        var next = new MemoryFileSystem.MemoryFile { Bytes = new byte[Start] };
        new WalSegmentHeader(_options.ClusterId, _options.MemberId, 1, FirstRecord: 5, 0, 1).Write(next.Bytes);
        _files.Files[Path.Combine(WalHarness.Directory, WalSegment.FileName(1, 5))] = next;
        AssertCorrupt("does not continue");
    }

    [Fact]
    public void File_that_was_shortened_under_a_replay_yields_no_part_of_a_record()
    {
        using var wal = Write(WalHarness.Open(_options), Unflushed);
        FileOf(wal, 0).Bytes = FileOf(wal, 0).Bytes[..200];
        Assert.Throws<WalCorruptedException>(() => Replay(wal));
    }

    [Fact]
    public void Log_that_does_not_reach_its_high_water_mark_is_corrupt()
    {
        var marks = new RecordingMark();
        using var wal = Write(WalHarness.Open(_options with { HighWaterMark = marks }), Unflushed, Unflushed);
        var mark = marks.Reached;
        Assert.Equal((2, 1, _options.SegmentBytes), (mark.Files, mark.Records, mark.ReservedBytes));
        Verify(mark);
        Verify(mark with { Files = 1, ReservedBytes = 2000 });
        AssertCorrupt("was truncated", mark with { ReservedBytes = 2000 });
        AssertCorrupt("are missing", mark with { Files = 3 });
        AssertCorrupt("at least 3", mark with { Records = 3 });
        AssertCorrupt("not the log", mark with { Records = 2 });
        AssertCorrupt("not the log", mark with { Records = 0 });
    }

    [Fact]
    public void Torn_tail_is_cut_after_the_mark_allows_it_and_for_good_before_anything_is_written()
    {
        using (var wal = Write(WalHarness.Open(_options), "a"))
        {
            FileOf(wal, 0).Bytes[900] = 1;
        }

        _files.Journal.Clear();
        using var next = WalHarness.Open(_options with { HighWaterMark = new RecordingMark(_files.Note) });
        Assert.Equal(["lower mark", "truncate", "flush all"], _files.History().Take(3));
        Assert.Equal(_options.SegmentBytes, FileOf(next, 0).Durable.Length);
    }

    [Fact]
    public void Trim_that_a_crash_interrupted_is_finished_for_good_by_the_next_start()
    {
        using (var wal = Write(WalHarness.Open(_options), Unflushed, Unflushed))
        {
            Fail("delete", IoError);
            var trim = wal.TrimAsync(1);
            _writer.Turn();
            Assert.Throws<IOException>(() => WalHarness.Finish(trim, "the trim to fail"));
        }

        _files.Before = null;
        using var next = WalHarness.Open(_options);
        Assert.Single(_files.DurableCopy().Files.Keys, static path => WalSegment.TryParse(path, out _));
    }

    private static byte[] Frame(int length, uint batch, bool isStart, byte type = WalHarness.Text, uint previous = 0)
    {
        var frame = new byte[WalFrame.SizeOf(length)];
        WalFrame.Begin(frame, type, length);
        WalFrame.Seal(frame, previous, batch, isStart);
        return frame;
    }

    private void Verify(WalPosition mark) => new WalScan(_options, static (in _) => { }).Verify(mark);

    private void AssertCorrupt(string why, WalPosition mark = default)
    {
        var failure = Assert.Throws<WalCorruptedException>(() => Verify(mark));
        Assert.Contains(why, failure.Reason, StringComparison.Ordinal);
    }
}
