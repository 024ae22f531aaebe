using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Utl.Backup;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Backup.Oracle;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Host.Tools.Restore;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>Retention where a disk image with the original's addresses cannot be told from a restart.</summary>
public sealed class ColdStartRetentionSpec
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Last_state_of_a_stopped_original_outlasts_the_retention_and_restarts_of_its_copy(int latePuts)
    {
        var original = await RunningAsync(Hour);
        original.Put(latePuts);
        var copy = original.Clone();
        copy.Commit(new AuthRequest.RoleAdd("staging"));
        await copy.RunAsync();
        await original.Leader.StopAsync(isGraceful: true);

        for (var round = 0; round < 3; round++)
        {
            await ChurnAsync(copy, hours: 3);
            await RestartAsync(copy);
        }

        await AssertKeptAsync(original);
        await AssertWindowAsync(copy);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(24)]
    public async Task Copy_with_a_shorter_retention_honours_that_of_the_original_until_it_is_released(int hours)
    {
        var original = await RunningAsync(hours * Hour);
        var oldest = (await original.TimelineAsync()).Ranges[0].First;
        var copy = original.Clone(Hour);

        await ChurnAsync(copy, hours: 3);
        Assert.Equal(oldest, (await copy.TimelineAsync()).Ranges[0].First);
        Assert.True(copy.Leader.HasLogged("etcdutl backup release"));

        await Assert.Single((await CatalogAsync(copy)).ColdStarts).ReleaseAsync(copy.Archive, default);
        await ChurnAsync(copy, hours: 1);
        await AssertWindowAsync(copy);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(24)]
    public async Task Copy_that_cannot_store_its_first_header_honours_the_retention_of_the_original(int hours)
    {
        var original = await RunningAsync(hours * Hour);
        var oldest = (await original.TimelineAsync()).Ranges[0].First;
        var copy = original.Clone(Hour);
        copy.Target.Before = (verb, name) =>
            verb == "PUT" && name.EndsWith(ObjectNames.HeaderSuffix, StringComparison.Ordinal)
                ? throw MemoryTarget.Failure()
                : Task.CompletedTask;

        await ChurnAsync(copy, hours: 2);

        Assert.Equal(oldest, (await copy.TimelineAsync()).Ranges[0].First);
        Assert.False(copy.Leader.HasLogged("etcdutl backup release"));
        Assert.True(copy.Leader.HasLogged("free a little space"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Full_target_is_freed_by_a_restart_with_a_shorter_retention_and_its_release(int puts)
    {
        var before = await RunningAsync(TimeSpan.Zero);
        before.Put(5);
        var rig = before.Clone(Hour);
        rig.Leader.Restart(rig.Entries.Count);
        var capacity = rig.Target.Names("/log/").Length;
        rig.Target.Before = (verb, name) =>
            verb == "PUT" && !name.Contains("/runs/", StringComparison.Ordinal) && IsFull()
                ? throw new BackupException("no space left")
                : Task.CompletedTask;
        await rig.RunAsync(4, Hour / 60, puts);

        await Assert.Single((await CatalogAsync(rig)).ColdStarts).ReleaseAsync(rig.Archive, default);
        await rig.RunAsync(20, Hour / 60);

        await rig.AssertRestorableAsync();

        bool IsFull() => rig.Target.Names("/log/").Length >= capacity;
    }

    [Theory]
    [InlineData(null, 1, 2, 7, false)]
    [InlineData(null, 1, 1, 700, true)]
    [InlineData(null, 1, 3, 0, true)]
    [InlineData("copy-host", 1, 3, 7, true)]
    [InlineData(null, 0, 2, 7, true)]
    public async Task Cold_start_outside_the_retention_is_displaced_only_by_like_ones_in_enough_weeks(
        string? host, int originalHours, int restarts, int daysApart, bool isKept)
    {
        var original = await RunningAsync(originalHours * Hour);
        var last = (await original.TimelineAsync()).Slices[^1].Run.Run;
        var copy = original.Clone(Hour);
        copy.Host = host;
        copy.Leader.Restart(0);

        for (var restart = 0; restart < restarts; restart++)
        {
            copy.Clock.Advance(TimeSpan.FromDays(daysApart));
            await ChurnAsync(copy, hours: 1);
            await RestartAsync(copy);
        }

        await ChurnAsync(copy, hours: 1);

        Assert.Equal(isKept, copy.Target.Names(last + ObjectNames.HeaderSuffix).Length == 1);
        await (isKept ? AssertKeptAsync(original) : Task.CompletedTask);

        // An original that still has its disk needs nothing from the backup.
        await original.Leader.StopAsync(isGraceful: false);
        await RestartAsync(original);
        await original.AssertRestorableAsync();
    }

    [Fact]
    public async Task Original_that_writes_again_after_the_retention_of_its_copy_has_an_intact_branch()
    {
        var original = await RunningAsync(Hour);
        var copy = original.Clone();
        await ChurnAsync(copy, hours: 3);

        original.Put();
        await original.Leader.StopAsync(isGraceful: true);

        Assert.Empty((await original.AssertRestorableAsync()).Problems);
        await copy.AssertRestorableAsync();
    }

    [Fact]
    public async Task Corrupt_base_before_a_cold_start_keeps_the_one_before_it()
    {
        var original = await RunningAsync(Hour);
        var newest = (await original.TimelineAsync()).Bases[^1].Run;
        Array.ForEach(original.Target.Names($"/segments/{newest}"), original.Target.FlipBit);

        await ChurnAsync(original.Clone(), hours: 3);

        await AssertKeptAsync(original);
    }

    [Fact]
    public async Task Rolling_restart_is_no_cold_start()
    {
        var rig = await RunningAsync(Hour, members: 3);
        foreach (var member in rig.Members)
        {
            await member.StopAsync(isGraceful: true);
            rig.Elect((member.Rank + 1) % 3);
            member.Restart(0);
            await rig.RunAsync(puts: 1);
        }

        Assert.Empty((await CatalogAsync(rig)).ColdStarts);
    }

    [Fact]
    public async Task Keeping_and_releasing_show_one_timeline_after_each_marker_and_leave_nothing()
    {
        var rig = await RunningAsync(Hour, members: 2);
        rig.Put();
        await rig.Members[1].StopAsync(isGraceful: true);
        await RestartAsync(rig);
        List<KeyValuePair<string, byte[]>[]> moments = [];
        rig.Target.After = (verb, name) =>
        {
            if (verb == "PUT" && Path.GetExtension(name) is ObjectNames.KeptSuffix or ObjectNames.PrunedSuffix)
            {
                moments.Add(rig.Target.Objects.ToArray());
            }
        };

        await ChurnAsync(rig, hours: 3);
        var start = Assert.Single((await CatalogAsync(rig)).ColdStarts);
        Assert.Single(start.TimelineBefore().Bases);
        await start.ReleaseAsync(rig.Archive, default);
        await ChurnAsync(rig, hours: 1);

        Assert.Empty(start.Timeline.Slices.SelectMany(slice => rig.Target.Names($"/runs/{slice.Run.Run}")));
        Assert.Equal((await rig.TimelineAsync()).Slices.Length, rig.Target.Names(ObjectNames.HeaderSuffix).Length);
        foreach (var objects in moments)
        {
            var then = new BackupRig();
            Array.ForEach(objects, stored => then.Target.Objects[stored.Key] = stored.Value);
            Assert.True(await CatalogAsync(then) is { Timelines: [{ Problems: [] }], Problems: [] });
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Paused_leader_adds_nothing_to_the_end_of_a_kept_stretch(bool stillLeads)
    {
        var rig = await RunningAsync(Hour, members: 2);

        // After a fresh base, the restarted leader stays in its first run.
        await rig.RunAsync(puts: 1);
        await RestartAsync(rig);
        var (paused, run) = (rig.Leader, (await rig.TimelineAsync()).Slices[^1].Run.Run);
        rig.Put();
        paused.Belief = stillLeads ? paused.Leadership : null;
        rig.Members.Remove(paused);
        rig.Elect(0);
        await ChurnAsync(rig, hours: 3);
        Assert.Single(rig.Target.Names(run + ObjectNames.KeptSuffix));
        var before = rig.Target.Names("");

        await paused.Uploader!.StepAsync();
        await paused.Uploader.StepAsync();

        Assert.Equal(before, rig.Target.Names(""));
    }

    [Fact]
    public async Task Kept_state_does_not_pass_for_the_latest_if_the_later_runs_are_lost()
    {
        var copy = (await RunningAsync(Hour)).Clone();
        await ChurnAsync(copy, hours: 3);

        var later = (await copy.TimelineAsync()).Slices.SelectMany(slice => copy.Target.Names(slice.Run.Run));
        later.ToList().ForEach(copy.Target.Remove);

        Assert.True(await CatalogAsync(copy) is { Timelines: [], Problems: [_], ColdStarts: [_] });
    }

    [Fact]
    public async Task Tools_verify_a_kept_state_and_release_it_only_when_told_to()
    {
        var copy = (await RunningAsync(Hour)).Clone();
        await ChurnAsync(copy, hours: 3);
        var id = Assert.Single((await CatalogAsync(copy)).ColdStarts).Id;
        using var dir = await copy.SaveAsync();

        (await BackupTool.RunAsync("verify", dir.Path)).Succeeded();
        (await BackupTool.RunAsync("release", dir.Path)).Succeeded();
        (await BackupTool.RunAsync("verify", dir.Path, "--timeline", id)).Succeeded();
        (await BackupTool.RunAsync("release", dir.Path, "--yes")).Succeeded();
        (await BackupTool.RunAsync("verify", dir.Path, "--timeline", id)).Failed("there is no timeline");
    }

    [Fact]
    public async Task Recovery_that_chooses_a_cold_start_gives_the_state_before_it()
    {
        var original = await RunningAsync(Hour);
        var copy = original.Clone();
        await ChurnAsync(copy, hours: 3);
        var id = Assert.Single((await CatalogAsync(copy)).ColdStarts).Id;
        using var dir = await copy.SaveAsync();

        var report = (await RecoverTool.RunAsync("--from", dir.Path, "--choose", id, "-wjson")).Report();

        Assert.Equal(original.Leader.Position.Revision, report.GetProperty("sourceRevision").GetInt64());
    }

    [Fact]
    public async Task Marker_of_a_kept_stretch_after_an_interrupted_pass_is_not_stored_again()
    {
        var original = await RunningAsync(Hour);
        var copy = original.Clone();
        var target = copy.Target;
        target.Before = (_, name) => IsCut(name) ? throw MemoryTarget.Failure() : Task.CompletedTask;
        await ChurnAsync(copy, hours: 4);

        target.Before = (_, _) => Task.CompletedTask;
        await ChurnAsync(copy, hours: 2);

        Assert.Equal(1, target.Count("PUT", ObjectNames.KeptSuffix));
        await AssertKeptAsync(original);
        await AssertWindowAsync(copy);

        bool IsCut(string name) => name.EndsWith(ObjectNames.PrunedSuffix, StringComparison.Ordinal)
            && target.Names(ObjectNames.KeptSuffix).Length > 0;
    }

    private static Task<BackupCatalog> CatalogAsync(BackupRig rig) => BackupCatalog.ReadAsync(rig.Archive, default);

    private static async Task AssertKeptAsync(BackupRig original)
    {
        var catalog = await CatalogAsync(original);
        Assert.NotEmpty(catalog.ColdStarts);
        var timeline = TimelineChoice.Of(new UndoAttempt(original, catalog.ColdStarts[0].Id), catalog);
        var attempt = await RestoreAttempt.RunAsync(original.Archive, timeline, RestoreTarget.Latest);
        Assert.Equal(original.Leader.Position, attempt.State?.Position);
    }

    private static async Task AssertWindowAsync(BackupRig rig)
    {
        await rig.AssertRestorableAsync();
        Assert.InRange(rig.Clock.GetUtcNow() - (await rig.TimelineAsync()).Ranges[0].First.Time, Hour, 2 * Hour);
    }

    private static async Task<BackupRig> RunningAsync(TimeSpan retention, int members = 1)
    {
        var rig = new BackupRig { Retention = retention, ColdStartWeeks = 2 }.Start(members);
        await ChurnAsync(rig, hours: 2);
        return rig;
    }

    private static async Task RestartAsync(BackupRig rig)
    {
        foreach (var member in rig.Members)
        {
            await member.StopAsync(isGraceful: true);
            member.Start();
        }

        rig.Elect(0);
        await rig.RunAsync();
    }

    // Overwrites and compacts, so that old pieces fall out of use.
    private static async Task ChurnAsync(BackupRig rig, int hours)
    {
        for (var step = 0; step < 3 * hours; step++)
        {
            rig.Put(20);
            rig.Commit(new CompactionRequest(rig.Leader.Position.Revision));
            rig.Members.ForEach(static member => member.Defragment());
            await rig.RunAsync(1, Hour / 3);
            await rig.RunAsync(2);
        }
    }
}
