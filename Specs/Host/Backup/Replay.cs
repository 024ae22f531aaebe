using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Restores from an archive into memory, and compares the state after each entry with the archived position.</summary>
internal static class Replay
{
    public static async Task<BackupTimeline[]> TimelinesAsync(BackupArchive archive, bool readsAll = true)
    {
        var catalog = await BackupCatalog.ReadAsync(archive, default);
        return await Task.WhenAll(catalog.Timelines.Select(timeline => TimelineCheck.RunAsync(archive, timeline, readsAll, null, default)));
    }

    /// <summary>Replays the newest range from its first base, which passes all later ones.</summary>
    public static async Task<(AppliedStore Store, List<BackupPoint> Points)> NewestAsync(BackupArchive archive, BackupTimeline timeline) =>
        await FromAsync(archive, timeline, timeline.Bases.First(found => found.Point == timeline.Ranges[^1].First), timeline.Ranges[^1].Last.Index);

    public static async Task<(AppliedStore Store, List<BackupPoint> Points)> FromAsync(BackupArchive archive, BackupTimeline timeline, BackupBase start, long upTo)
    {
        var reader = await BaseReader.OpenAsync(archive, timeline, start, default);
        var storage = new MemorySegmentStorage();
        List<SegmentInfo> segments = [];
        await foreach (var (info, content) in reader.ReadSegmentsAsync(default))
        {
            var receiver = storage.Receive(info);
            receiver.Append(content);
            segments.Add(receiver.Complete());
        }

        var checkpoint = reader.Checkpoint;
        var store = new AppliedStore(storage, checkpoint with { Store = checkpoint.Store with { Segments = [.. segments] } });
        Assert.Equal(start.Point.Position, BackupPositions.Of(store.Applier, checkpoint.Index, checkpoint.Term));
        List<BackupPoint> points = [start.Point];
        await using var log = LogReader.ReadAsync(archive, timeline, start, default).GetAsyncEnumerator();
        while (store.Index < upTo && await log.MoveNextAsync())
        {
            foreach (var (entry, point) in log.Current.TakeWhile(found => found.Point.Index <= upTo))
            {
                Assert.Equal(store.Index + 1, entry.Index);
                store.Apply(entry);
                Assert.Equal(point.Position, BackupPositions.Of(store.Applier, entry.Index, entry.Term));
                Assert.True(point.Time >= points[^1].Time, $"the time goes back at entry {entry.Index}");
                points.Add(point);
            }
        }

        store.Applier.Publish(store.Index, points[^1].Position.Term);
        return (store, points);
    }
}
