using ActorEtcd.Messages;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

public sealed class StoreProgressSpec
{
    [Fact]
    public void Passes_over_all_segments_report_their_progress()
    {
        var source = new MvccStore(new MemorySegmentStorage(), new AllLeases(), new StoreSettings());
        for (var key = 0; key < 3; key++)
        {
            source.Put(new PutRequest($"{key}", new byte[600]));
        }

        var records = source.Publish(1, 1).View.Records();
        var (storage, lines) = (new MemorySegmentStorage(), new List<string>());
        var settings = new StoreSettings { SegmentCapacity = 1000, ProgressBytes = 2000, Progress = lines.Add };
        var copy = new MvccStore(storage, new AllLeases(), settings);
        copy.Stage([.. records.Select(static each => new SourceRecord(each.Revision, each.IsTombstone, each.Record))]);
        copy.VerifyStaged();
        copy.CommitStaged(source.Revision, compactRevision: -1, static (_, _, _) => { });
        MvccStore.Recover(storage, new AllLeases(), settings, storage.Flush(copy.Capture()), 1, 1);

        Assert.Equal(
            ["standby: verified 2 of 3 segments", "standby: indexed 2 of 3 segments", "loaded 2 of 3 segments"], lines);
    }
}
