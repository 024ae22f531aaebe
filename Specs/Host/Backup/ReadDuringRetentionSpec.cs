using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A slow reader of an intact archive, which a retention pass overtakes at each of its requests in turn.</summary>
public sealed class ReadDuringRetentionSpec
{
    [Fact]
    public Task Catalog_that_retention_overtakes_has_one_intact_timeline() => AtEachRequestAsync(stride: 1, static async (archive, before) =>
    {
        var catalog = await BackupCatalog.ReadAsync(archive, default);
        var timeline = Assert.Single(catalog.Timelines);
        Assert.Equal(before.Id, timeline.Id);
        Assert.Empty(catalog.Problems.Concat(timeline.Problems));
    });

    [Fact]
    public Task Verification_that_retention_overtakes_passes() => AtEachRequestAsync(stride: 7, static async (archive, before) =>
    {
        using var scratch = new TempDir();
        var verification = new TimelineVerification(archive, scratch.Path, null, null, new RestoreProgress(static _ => { }));
        await verification.RunAsync(before, default);
        Assert.Empty(verification.Failures);
        Assert.Equal(before.End, verification.Restored);
    });

    private static async Task AtEachRequestAsync(int stride, Func<BackupArchive, BackupTimeline, Task> read)
    {
        var rig = new BackupRig { Retention = TimeSpan.FromHours(1) }.Start(2);
        await rig.RunAsync(puts: 1);
        rig.Put();
        await rig.Members[1].StopAsync(isGraceful: true);
        await rig.RunAsync(11, TimeSpan.FromMinutes(5), puts: 1);
        var (timeline, before) = (await rig.TimelineAsync(), rig.Target.Objects.ToList());
        await rig.RunAsync(9, TimeSpan.FromMinutes(5), puts: 1);
        Assert.True(rig.Target.Count("PUT", ObjectNames.PrunedSuffix) > 2);
        for (var (at, requests) = (1, 1); at <= requests; at += stride)
        {
            var target = new MemoryTarget();
            before.ForEach(stored => target.Objects[stored.Key] = stored.Value);
            requests = 0;
            target.Before = (_, _) =>
            {
                if (Interlocked.Increment(ref requests) == at)
                {
                    rig.Target.Objects.ToList().ForEach(stored => target.Objects[stored.Key] = stored.Value);
                    target.Names("").Except(rig.Target.Names("")).ToList().ForEach(target.Remove);
                }

                return Task.CompletedTask;
            };
            await read(new BackupArchive(target, null), timeline);
        }
    }
}
