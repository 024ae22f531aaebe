using ActorEtcd.Host.Backup.Merging;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Backup.Oracle;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Which times a restore accepts.</summary>
public sealed class RestoreTimeSpec
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Time_in_an_outage_restores_unless_a_restart_has_lost_the_commit_times(bool isOfRelease020)
    {
        var rig = await BusyAsync(isOfRelease020);
        var survived = await OutageAsync(rig);
        await rig.RunAsync(2, Step, puts: 1);
        await rig.RunAsync(1, Step);
        var lost = await OutageAsync(rig);
        await rig.Leader.StopAsync(isGraceful: false);
        rig.Leader.Restart(checkpoint: 0);
        rig.Elect(0);
        await rig.RunAsync(2, Step, puts: 1);

        var restored = await RestoreAsync(rig, survived.Time);
        Assert.Equal((survived.Revision, isOfRelease020), (restored.State?.Revision, restored.Says("warning: release 0.2.0 recorded the times")));
        var refused = await RestoreAsync(rig, lost.Time);

        // The first write after the restart shares an object with the backlog.
        Assert.True(refused.Says($"a revision from {lost.Revision - 2} to {lost.Revision + (isOfRelease020 ? 3 : 2)}"), $"{refused}");
        Assert.Equal(lost.Revision - 2, refused.Offered);
        Assert.Equal(lost.Revision + 3, (await RestoreAsync(rig, rig.Clock.GetUtcNow() - (1.5 * Step))).State?.Revision);
    }

    [Fact]
    public async Task Time_that_the_clock_showed_twice_is_refused_even_if_no_write_follows()
    {
        var rig = await BusyAsync();
        rig.Leader.Skew = -2 * Step;
        await rig.RunAsync();

        var refused = await RestoreAsync(rig, rig.History[rig.Leader.Position.Index].Time - TimeSpan.FromSeconds(1));
        Assert.True(refused.Says("clock went back by 20 s"), $"{refused}");
        Assert.Equal(3, (await RestoreAsync(rig, rig.History[3].Time.AddSeconds(1))).State?.Revision);
    }

    [Fact]
    public async Task Clock_that_jumps_ahead_and_back_between_two_writes_costs_no_time()
    {
        var rig = await BusyAsync();
        var (revision, during) = (rig.Leader.Position.Revision, rig.Clock.GetUtcNow() + Step);
        rig.Leader.Skew = TimeSpan.FromDays(365);
        await rig.RunAsync(2, Step);
        rig.Leader.Skew = TimeSpan.Zero;
        await rig.RunAsync(2, Step, puts: 1);
        Assert.Equal(revision, (await RestoreAsync(rig, during)).State?.Revision);
    }

    [Fact]
    public async Task Clock_that_jumps_beyond_the_retention_deletes_nothing_early()
    {
        var rig = new BackupRig { Retention = TimeSpan.FromHours(4) }.Start();
        await rig.RunAsync(3, TimeSpan.FromMinutes(40), puts: 1);
        rig.Leader.Skew = TimeSpan.FromDays(30);
        await rig.RunAsync(4, TimeSpan.FromMinutes(11), puts: 1);
        Assert.Equal(0, rig.Target.Count("DELETE"));

        await rig.RunAsync(30, TimeSpan.FromMinutes(11), puts: 1);
        Assert.NotEqual(0, rig.Target.Count("DELETE"));
    }

    [Fact]
    public async Task Follower_that_stands_in_for_its_leader_knows_the_commit_times_too()
    {
        var rig = new BackupRig().Start(2);
        await rig.Leader.StopAsync(isGraceful: false);
        await rig.RunAsync(80, puts: 1);
        var (revision, time) = (rig.Leader.Position.Revision, rig.Clock.GetUtcNow().AddTicks(-1));
        await rig.RunAsync(puts: 1);
        Assert.Equal(revision, (await RestoreAsync(rig, time)).State?.Revision);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3 << 20, false)]
    public async Task Backlog_of_a_follower_of_release_0_2_0_is_refused_and_its_later_times_restore(int valueBytes, bool merges)
    {
        var rig = new BackupRig
        {
            ObjectBytes = TimeDoubt.FullObjectBytes,
            FeedBytes = 64 << 20,
            BaseBytes = 64 << 20,
            BaseObjects = 12,
            Merging = merges ? new MergePolicy { Age = TimeSpan.Zero, Interval = TimeSpan.Zero, ObjectsMin = 2 } : new MergePolicy(),
        }.Start(2);
        rig.UseRelease020();
        await rig.RunAsync(2, Step, puts: 1);
        await rig.Leader.StopAsync(isGraceful: false);
        var follower = rig.Members[1];
        await follower.StopAsync(isGraceful: false);
        rig.Elect(0);

        // The follower applies two writes in time, and the third after a pause.
        rig.Commit(AppliedStore.Put("a", new string('v', valueBytes)));
        rig.Commit(AppliedStore.Put("b", new string('v', valueBytes)));
        follower.Belief = follower.Leadership;
        await rig.RunAsync(1, Step, puts: 1);
        var (revision, time) = (rig.Leader.Position.Revision, rig.Clock.GetUtcNow() - (Step / 2));
        follower.Reconnect();
        follower.StartWithReplayedLog();
        await rig.RunAsync(4, Step);
        await rig.RunAsync(2, Step, puts: 1);
        var later = rig.Clock.GetUtcNow() - (Step / 2);
        await rig.RunAsync(30, Step, puts: 1);

        Assert.True(follower.HasLogged("does not upload") && (rig.Target.Count("DELETE", "/log/") > 0) == merges);
        var refused = await RestoreAsync(rig, time);
        Assert.True(refused.Says($"a revision from {revision - 1} to {revision}"), $"{refused}");
        Assert.Equal(revision + 2, (await RestoreAsync(rig, later)).State?.Revision);
    }

    private static async Task<BackupRig> BusyAsync(bool isOfRelease020 = false)
    {
        var rig = new BackupRig().Start();
        rig.UseRelease020(isOfRelease020);
        await rig.RunAsync(8, Step, puts: 1);
        return rig;
    }

    /// <summary>Four writes fail to upload. Returns a time between the second and the third.</summary>
    private static async Task<(DateTimeOffset Time, long Revision)> OutageAsync(BackupRig rig)
    {
        rig.Target.IsDown = true;
        await rig.RunAsync(2, Step, puts: 1);
        var middle = (rig.Clock.GetUtcNow() - (Step / 2), rig.Leader.Position.Revision);
        await rig.RunAsync(2, Step, puts: 1);
        rig.Target.IsDown = false;
        return middle;
    }

    private static async Task<RestoreAttempt> RestoreAsync(BackupRig rig, DateTimeOffset time) =>
        await RestoreAttempt.RunAsync(rig.Archive, await rig.TimelineAsync(), new RestoreTarget(Time: time));
}
