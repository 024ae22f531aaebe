using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Utl.Backup;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Backup.Oracle;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Branches that readers take for one history: those of two uploaders, and those of a rollback.</summary>
public sealed class SpareBranchSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(2000)]
    [InlineData(3)]
    public async Task Gap_that_another_stand_in_has_archived_is_restorable(int baseObjects)
    {
        var rig = await WithGapBesideBranchAsync(new BackupRig { BaseObjects = baseObjects });

        var timeline = await rig.AssertRestorableAsync();

        Assert.Empty(timeline.Problems);
        Assert.Equal(timeline.Slices[0].Run.Start, Assert.Single(timeline.Ranges).First);
    }

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(2000)]
    [InlineData(3)]
    public async Task Gap_that_another_stand_in_has_archived_stays_restorable_until_it_expires(int baseObjects)
    {
        var rig = await WithGapBesideBranchAsync(new BackupRig { BaseObjects = baseObjects, Retention = 120 * Second });
        var (first, resumes) = ((await rig.TimelineAsync()).Ranges[0].First, rig.Leader.Position.Index);

        for (var step = 0; step < 100; step++)
        {
            await rig.RunAsync(1, 2 * Second, puts: 1);
            var catalog = await BackupCatalog.ReadAsync(rig.Archive, default);
            Assert.Empty(catalog.Problems);
            var oldest = Assert.Single((await rig.AssertRestorableAsync()).Ranges).First;
            Assert.True(oldest == first || rig.Clock.GetUtcNow() - oldest.Time >= rig.Retention, $"{oldest} is young");
        }

        var timeline = await rig.TimelineAsync();
        Assert.True(timeline.Ranges[0].First.Index >= resumes);
        Assert.Empty(timeline.Redundant);
    }

    // An uploader reads the newest 16 runs first, which can include the spare tip but not the run that it lies on.
    [Theory]
    [InlineData(0)]
    [InlineData(13)]
    [InlineData(14)]
    [InlineData(15)]
    [InlineData(20)]
    public async Task Rolled_back_cluster_that_passes_a_spare_tip_begins_a_timeline(int laterRuns)
    {
        var rig = new BackupRig().Start(3);
        await rig.RunAsync(puts: 2);
        rig.Put();
        await rig.Leader.CommitEmptyAsync(default);
        await StopAllAsync(rig);
        var (index, term) = (rig.Entries.Count, rig.Term);
        await StartAllAsync(rig, index, term);
        await rig.RunAsync(puts: 1);
        for (var run = 0; run < laterRuns; run++)
        {
            rig.Elect(0);
            await rig.RunAsync(puts: 1);
        }

        await StopAllAsync(rig);
        var abandoned = await rig.TimelineAsync();
        Assert.NotEmpty(abandoned.Redundant);

        await StartAllAsync(rig, index, term);

        Assert.NotEqual(abandoned.Directory, (await rig.AssertRestorableAsync()).Directory);
        var catalog = await BackupCatalog.ReadAsync(rig.Archive, default);
        var refusal = Assert.Throws<CtlException>(() => TimelineChoice.Of(new UndoAttempt(rig, null), catalog));
        Assert.Contains("2 timelines fit", refusal.Message, StringComparison.Ordinal);
    }

    // A position shows neither, and a health check takes the index of the abandoned entry.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rollback_of_a_compaction_or_an_alarm_begins_a_timeline(bool isCompaction)
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync(puts: 2);
        await StopAllAsync(rig);
        var (index, term) = (rig.Entries.Count, rig.Term);
        await StartAllAsync(rig, index, term);
        rig.Commit(isCompaction
            ? new CompactionRequest(rig.Leader.Position.Revision)
            : new AlarmRequest(AlarmAction.Activate, rig.Leader.Self, AlarmType.NoSpace));
        await StopAllAsync(rig);

        rig.RollBack(index, term);
        rig.Elect(0);
        await rig.Leader.CommitEmptyAsync(default);
        await rig.RunAsync();
        rig.Put();
        await rig.RunAsync();

        await rig.AssertRestorableAsync();
        Assert.Equal(2, (await Replay.TimelinesAsync(rig.Archive)).Length);
    }

    [Fact]
    public async Task Entries_that_a_stopping_leader_with_a_slow_clock_uploads_for_its_successor_are_continued()
    {
        var rig = new BackupRig().Start(3);
        var former = rig.Leader;
        former.Skew = -30 * Second;
        await rig.RunAsync(puts: 2);
        rig.Elect(1);
        rig.Put();
        await former.StopAsync(isGraceful: true);
        Assert.Equal(rig.Term, (await rig.TimelineAsync()).End.Position.Term);

        await rig.RunAsync(puts: 1);
        await rig.RunAsync();

        await rig.AssertRestorableAsync();
        Assert.Single((await rig.TimelineAsync()).Bases);
    }

    [Fact]
    public async Task Leader_that_uploads_late_continues_the_run_of_its_stand_in()
    {
        var rig = new BackupRig().Start(3);
        await rig.Leader.StopAsync(isGraceful: false);
        await rig.RunAsync(20, Second, puts: 1);
        Assert.True(rig.Members[1].HasLogged("does not upload"));

        rig.Leader.StartWithReplayedLog();
        await rig.RunAsync(puts: 1);
        await rig.RunAsync();

        await rig.AssertRestorableAsync();
        Assert.True(rig.Leader.HasLogged("continuing timeline"));
    }

    // The leader lacks the URL. Its first stand-in misses entries, installs a checkpoint and outlasts the second.
    private static async Task<BackupRig> WithGapBesideBranchAsync(BackupRig rig)
    {
        var (first, second) = (rig.Start(3).Members[1], rig.Members[2]);
        await rig.Leader.StopAsync(isGraceful: false);
        await rig.RunAsync(20, Second, puts: 1);
        first.Belief = first.Leadership;
        await rig.RunAsync(40, Second, puts: 1);
        first.InstallCheckpoint();
        await rig.RunAsync(4, Second, puts: 1);
        await second.StopAsync(isGraceful: false);
        await rig.RunAsync(4, Second, puts: 1);
        Assert.True(first.HasLogged("recording a gap") && second.HasLogged("does not upload"));
        return rig;
    }

    // The followers stop first, so one of them uploads the last write as well as the leader.
    private static async Task StopAllAsync(BackupRig rig)
    {
        foreach (var member in rig.Members.OrderBy(member => member == rig.Leader))
        {
            await member.StopAsync(isGraceful: true);
        }
    }

    private static Task StartAllAsync(BackupRig rig, long index, long term)
    {
        rig.RollBack(index, term);
        rig.Elect(0);
        return rig.RunAsync();
    }
}
