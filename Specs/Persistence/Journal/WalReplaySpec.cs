using ActorEtcd.Log;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Specs.Support;
using Akka.Persistence;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

public sealed class WalReplaySpec() : LongTimeoutTestKit(PersistenceConfig.Default())
{
    [Theory]
    [InlineData(long.MaxValue, 2)]
    [InlineData(4, 0)]
    public void Replay_beyond_the_limit_gives_outlines_unless_it_reads_a_counted_piece(long max, int outlines)
    {
        var codec = new WalEventCodec(Sys.Serialization);
        var appended = new LogEvent.EntriesAppended(0, [new LogEntry(1, 1, EntryKind.Command, new byte[100])], 0);
        var events = Enumerable.Range(1, 4).Select(number => new Persistent(appended, number, "id"));
        using var wal = WalHarness.Open(WalHarness.Options(new MemoryFileSystem()));
        WalHarness.Finish(Task.WhenAll(events.Select(one => WalEncodingSpec.Append(wal, codec, one))), "the events");
        List<bool> isOutline = [];

        new WalReplay(codec, "id", from: 1, to: 4, max, read => isOutline.Add(read.Payload is AppendOutline))
        {
            RecoveryBytesMax = 2 * AppendOutline.BytesOf(appended),
        }.Run(wal, firstSegment: 0);

        Assert.Equal(Enumerable.Range(0, 4).Select(at => at >= 4 - outlines), isOutline);
    }
}
