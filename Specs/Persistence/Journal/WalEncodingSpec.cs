using ActorEtcd.Persistence.Journal;
using ActorEtcd.Specs.Support;
using Akka.Persistence;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

public sealed class WalEncodingSpec : LongTimeoutTestKit
{
    [Fact]
    public void Events_with_and_without_each_optional_field_are_read_as_written()
    {
        // A GUID comes back after a text, and the empty GUID follows a text before any other was read.
        const string Id = "0f8fad5b-d9cb-469f-a165-70867728950e";
        string[] writers = ["no guid", $"{Guid.Empty}", "", Id, "no guid", Id, $"{Guid.Empty}"];
        var written =
            from writer in writers
            from manifest in new[] { "", "v1", "v2", "vü" }
            from time in new[] { 0, long.MaxValue }
            select new Persistent(new byte[1], 7, "id", manifest, writerGuid: writer, timestamp: time);
        var codec = new WalEventCodec(Sys.Serialization);
        using var wal = WalHarness.Open(WalHarness.Options(new MemoryFileSystem()));
        WalHarness.Finish(Task.WhenAll(written.Select(one => Append(wal, codec, one))), "the events to be durable");

        var read = new List<IPersistentRepresentation>();
        wal.Read(0, (in record) =>
        {
            var events = new WalEventReader(record);
            while (events.Read(out var one))
            {
                read.Add(codec.Decode(one));
            }
        });

        Assert.Equal(written.Select(FieldsOf), read.Select(FieldsOf));
    }

    [Fact]
    public void Record_larger_than_the_read_buffer_is_read_whole()
    {
        string[] records = ["before", new('x', 1 << 20), "after"];
        var options = WalHarness.Options(new MemoryFileSystem(), segmentBytes: 2 << 20);
        using (var wal = WalHarness.Open(options))
        {
            wal.AppendBatch(records);
        }

        Assert.Equal(records, WalHarness.ReadAll(options).Records);
    }

    [Fact]
    public void Last_record_whose_end_mark_changed_in_several_bits_is_corrupt_and_not_torn()
    {
        var frame = new byte[WalFrame.MinimumSize];
        WalFrame.Begin(frame, WalHarness.Text, length: 0);
        WalFrame.Seal(frame, previous: 0, batch: 1, batchStart: true);
        frame[^WalFrame.MarkSize] ^= 0xFF;
        Assert.False(WalTail.Judge(frame, WalSegmentHeader.Size, lastBatch: 0).IsTorn);
    }

    [Fact]
    public void Segment_header_is_read_only_if_it_is_whole_and_unchanged()
    {
        var header = new WalSegmentHeader(1, 2, 3, 4, 5, 6);
        var bytes = new byte[WalSegmentHeader.Size];
        header.Write(bytes);
        Assert.Equal(header, WalSegmentHeader.TryRead(bytes));
        for (var at = 0; at < bytes.Length; at++)
        {
            Assert.Null(WalSegmentHeader.TryRead(bytes.AsSpan(0, at)));
            bytes[at] ^= 1;
            Assert.Null(WalSegmentHeader.TryRead(bytes));
            bytes[at] ^= 1;
        }
    }

    private static string FieldsOf(IPersistentRepresentation one)
        => $"{one.PersistenceId}|{one.SequenceNr}|{one.Manifest}|{one.WriterGuid}|{one.Timestamp}";

    internal static Task Append(WalWriter wal, WalEventCodec codec, IPersistentRepresentation one)
    {
        var pending = new PendingFlush(WalThreads.Instance);
        var append = wal.BeginAppend();
        try
        {
            codec.Write(ref append, new AtomicWrite(one));
            append.Commit(pending);
            return pending.Task;
        }
        finally
        {
            append.Dispose();
        }
    }
}
