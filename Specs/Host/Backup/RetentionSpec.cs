using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Backup.Oracle;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

public sealed class RetentionSpec
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Step = TimeSpan.FromMinutes(5);

    [Fact]
    public async Task Every_point_within_the_retention_stays_restorable_and_the_archive_stops_growing()
    {
        var rig = new BackupRig { Retention = Hour }.Start(2);
        List<int> sizes = [];
        for (var hour = 0; hour < 8; hour++)
        {
            await ChurnAsync(rig, 12);
            rig.Elect(hour % 2);
            await rig.RunAsync(8);
            var timeline = await rig.AssertRestorableAsync();
            Assert.Empty(timeline.Problems);
            var age = rig.Clock.GetUtcNow() - Assert.Single(timeline.Ranges).First.Time;
            Assert.True(hour == 0 || (age >= Hour && age <= 2 * Hour), $"the oldest point is {age} old");
            sizes.Add(rig.Target.Objects.Count);
        }

        Assert.True(sizes[^1] < 1.25 * sizes[2], string.Join(' ', sizes));
        Assert.Single(rig.Target.Names(".pruned"));
    }

    [Fact]
    public async Task Pieces_of_a_deleted_base_stay_while_a_later_base_names_them()
    {
        var rig = new BackupRig { Retention = Hour }.Start();
        rig.Put(300);
        await rig.RunAsync();
        var first = (await rig.TimelineAsync()).Bases[0].Run;
        await rig.RunAsync(48, Step, puts: 1);
        await rig.RunAsync();

        Assert.DoesNotContain((await rig.AssertRestorableAsync()).Bases, found => found.Run == first);
        Assert.NotEmpty(rig.Target.Names($"/segments/{first}"));
        Assert.Empty(rig.Target.Names($"/log/{first}"));
    }

    [Fact]
    public async Task Lock_that_still_covers_the_markers_is_no_failure()
    {
        var rig = new BackupRig { Retention = Hour }.Start();
        rig.Target.Before = static (verb, name) =>
            verb == "DELETE" && name.EndsWith(".pruned", StringComparison.Ordinal) ? throw new DeleteRefusedException($"{name} is locked") : Task.CompletedTask;
        await ChurnAsync(rig, 30);
        Assert.True(rig.Target.Names(".pruned").Length > 1);
        Assert.False(rig.Leader.HasLogged("is locked"));
    }

    [Fact]
    public async Task Base_with_an_unreadable_piece_is_replaced_by_an_older_one_in_a_restore()
    {
        var rig = new BackupRig { Retention = Hour }.Start();
        await ChurnAsync(rig, 5);
        var timeline = await rig.TimelineAsync();
        rig.Target.Before = (verb, name) =>
            verb == "GET" && name.Contains($"/segments/{timeline.Bases[^1].Run}", StringComparison.Ordinal) ? throw MemoryTarget.Failure() : Task.CompletedTask;
        Assert.Equal(rig.Leader.Position.Revision, (await RestoreAttempt.RunAsync(rig.Archive, timeline, RestoreTarget.Latest)).State?.Revision);
    }

    [Fact]
    public async Task Full_target_is_freed_although_a_stopping_follower_has_continued_the_timeline()
    {
        var rig = new BackupRig { Retention = Hour }.Start(2);
        await ChurnAsync(rig, 10);
        var capacity = rig.Target.Names("/log/").Length;
        rig.Target.Before = (verb, name) =>
            verb == "PUT" && !name.Contains("/runs/", StringComparison.Ordinal) && IsFull()
                ? throw new BackupException("no space left")
                : Task.CompletedTask;
        await rig.RunAsync(puts: 1);
        await rig.Members[1].StopAsync(isGraceful: true);
        Assert.Equal(rig.Members[1].Self.Value, (await rig.TimelineAsync()).Slices[^1].Run.Member);

        await rig.RunAsync(20, Step);

        await rig.AssertRestorableAsync();

        bool IsFull() => rig.Target.Names("/log/").Length >= capacity;
    }

    [Fact]
    public async Task Zero_retention_deletes_nothing()
    {
        var rig = new BackupRig { Retention = TimeSpan.Zero }.Start();
        await rig.RunAsync(20, TimeSpan.FromDays(100), puts: 1);
        Assert.Equal(0, rig.Target.Count("DELETE"));
    }

    [Fact]
    public async Task Only_restorable_state_is_kept_however_old_it_is_while_newer_bases_fail()
    {
        var rig = new BackupRig { Retention = Hour }.Start();
        await rig.RunAsync(puts: 20);
        rig.Target.Before = static (verb, name) => verb == "PUT" && name.EndsWith(".base", StringComparison.Ordinal) ? throw MemoryTarget.Failure() : Task.CompletedTask;
        await rig.RunAsync(10, 5 * Hour, puts: 1);
        rig.Target.Before = static (verb, name) => verb == "PUT" && name.Contains("/log/", StringComparison.Ordinal) ? throw MemoryTarget.Failure() : Task.CompletedTask;
        var last = rig.Leader.Position;
        await rig.RunAsync(10, 5 * Hour, puts: 1);

        var timeline = await rig.TimelineAsync();
        Assert.Equal(last, (await Replay.NewestAsync(rig.Archive, timeline)).Points[^1].Position);
        Assert.Equal(0, rig.Target.Count("DELETE"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Base_with_a_lost_or_corrupt_piece_does_not_replace_the_intact_one_before_it(bool isCorrupt)
    {
        var rig = new BackupRig { Retention = Hour }.Start();
        await ChurnAsync(rig, 5);
        var bases = (await rig.TimelineAsync()).Bases;
        Assert.Equal(2, bases.Length);
        await ChurnAsync(rig, 3);
        Array.ForEach(rig.Target.Names($"/segments/{bases[1].Run}"), isCorrupt ? rig.Target.FlipBit : rig.Target.Remove);
        await ChurnAsync(rig, 9);

        Assert.True(rig.Clock.GetUtcNow() - bases[1].Point.Time > Hour);
        Assert.Equal(bases[0], (await rig.TimelineAsync()).Bases[0]);
    }

    [Fact]
    public async Task Pass_that_is_interrupted_at_any_request_leaves_an_intact_archive_and_is_finished_later()
    {
        for (var (allowed, isInterrupted) = (0, true); isInterrupted; allowed++)
        {
            var rig = new BackupRig { Retention = Hour }.Start();
            await ChurnAsync(rig, 7);
            var (seen, limit) = (0, allowed);
            rig.Target.Before = (verb, name) => (verb == "DELETE" || name.EndsWith(".pruned", StringComparison.Ordinal)) && Interlocked.Increment(ref seen) > limit
                ? throw MemoryTarget.Failure()
                : Task.CompletedTask;
            await rig.RunAsync(1, 2 * Hour, puts: 1);
            await rig.RunAsync();
            isInterrupted = seen > limit;
            Assert.True(seen > 0);
            rig.Target.Before = null;
            Assert.Empty((await rig.AssertRestorableAsync()).Problems);
            Assert.Empty((await BackupCatalog.ReadAsync(rig.Archive, default)).Problems);

            await ChurnAsync(rig, 4);
            var timeline = await rig.AssertRestorableAsync();
            Assert.Single(rig.Target.Names(".pruned"));
            Assert.All(rig.Target.Names("/log/"), name => Assert.Contains(timeline.Slices, slice => name.Contains(slice.Run.Run, StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task Pieces_that_a_forks_base_is_about_to_reuse_survive_the_other_clusters_retention()
    {
        var original = new BackupRig { Retention = Hour, BaseObjects = 2 }.Start();
        original.Put(300);
        await original.RunAsync();
        var fork = original.Clone();

        // The fork's base has chosen its pieces, and its manifest has not arrived yet.
        var (reached, held) = (new TaskCompletionSource<(string, byte[])>(), false);
        original.Target.After = (verb, name) =>
        {
            if (!held && name.EndsWith(".base", StringComparison.Ordinal) && original.Target.Objects.TryRemove(name, out var manifest))
            {
                held = true;
                reached.SetResult((name, manifest));
            }
        };
        await fork.RunAsync(4, puts: 1);
        var (late, content) = await reached.Task;
        await fork.Leader.StopAsync(isGraceful: true);

        await ChurnAsync(original, 48);
        Assert.True(original.Target.Count("DELETE", "/segments/") > 0);
        original.Target.Objects[late] = content;
        var timeline = await fork.AssertRestorableAsync();
        Assert.Equal((2, 0), (timeline.Bases.Length, timeline.Problems.Length));
        await original.AssertRestorableAsync();
    }

    [Fact]
    public async Task Stopped_original_survives_the_retention_of_its_clone_whichever_object_is_lost_or_cold()
    {
        for (var victim = 0; ; victim++)
        {
            var original = new BackupRig { Retention = TimeSpan.Zero }.Start();
            await original.RunAsync(puts: 1);
            await original.RunAsync();
            var shared = original.Target.Names("");
            var clone = original.Clone(Hour);
            clone.Put(9);
            await clone.RunAsync(4, Step, puts: 1);
            var cloned = original.Target.Names("").Except(shared).ToHashSet();
            original.Put(2);
            await original.Leader.StopAsync(isGraceful: true);
            var names = original.Target.Names("");
            if (names.ElementAtOrDefault(victim) is not { } name)
            {
                return;
            }

            // The clone's objects are lost for good. The original's return, so it must be whole afterwards.
            Action<string> lose = cloned.Contains(name) ? original.Target.Remove : cold => original.Target.Cold[cold] = true;
            lose(name);
            await clone.RunAsync(12, 3 * Step, puts: 1);
            original.Target.Cold.Clear();

            Assert.True(!names.Except(cloned).Except(original.Target.Names("")).Any(), $"without {name}, retention deleted objects of the original");
            await original.AssertRestorableAsync();
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task Retention_after_a_lost_header_goes_on_in_a_new_directory_unless_one_uploader_wrote_both_sides(int header, bool leaves)
    {
        var rig = new BackupRig { Retention = Hour }.Start(2);
        await ChurnAsync(rig, 10);
        var old = (await rig.TimelineAsync()).Directory;
        rig.Target.Remove(rig.Target.Names(".run")[header]);
        await ChurnAsync(rig, 24);
        Assert.Equal((leaves, leaves), (rig.Leader.HasLogged($"retention deletes nothing in {old}"), rig.Leader.HasLogged($"leaving {old}")));

        rig.Elect(1);
        await ChurnAsync(rig, 24);
        var timeline = await rig.AssertRestorableAsync();
        Assert.Empty(timeline.Problems);
        Assert.InRange(rig.Clock.GetUtcNow() - timeline.Ranges[0].First.Time, Hour, 2 * Hour);
        Assert.Equal((leaves, leaves ? 2 : 1), (rig.Target.Count("DELETE", old) == 0, (await Replay.TimelinesAsync(rig.Archive)).Length));
    }

    [Fact]
    public async Task Late_upload_to_a_deleted_run_is_deleted_and_does_not_stop_retention()
    {
        var rig = new BackupRig { Retention = Hour }.Start(2);
        await rig.RunAsync(puts: 1);
        var (deposed, run) = (rig.Leader, (await rig.TimelineAsync()).Slices[0].Run.Run);
        var late = rig.Target.Objects.First(static stored => stored.Key.Contains("/log/", StringComparison.Ordinal));
        await deposed.StopAsync(isGraceful: false);
        rig.Elect(1);
        await ChurnAsync(rig, 30);
        Assert.Empty(rig.Target.Names($"/runs/{run}"));

        rig.Target.Objects[late.Key] = late.Value;
        Assert.Empty((await BackupCatalog.ReadAsync(rig.Archive, default)).Problems);
        await ChurnAsync(rig, 6);
        Assert.Empty(rig.Target.Names(late.Key));
    }

    [Fact]
    public async Task Full_target_is_freed_by_retention_and_the_backup_resumes()
    {
        var rig = new BackupRig { Retention = Hour }.Start();
        await ChurnAsync(rig, 11);
        var capacity = rig.Target.Objects.Count;
        rig.Target.Before = (verb, name) => verb == "PUT" && !name.EndsWith(".pruned", StringComparison.Ordinal) && rig.Target.Objects.Count >= capacity
            ? throw new BackupException("no space left")
            : Task.CompletedTask;
        await rig.RunAsync(1, Step, puts: 1);
        Assert.True(rig.Leader.Status.Age > TimeSpan.Zero);

        await rig.RunAsync(24, Step);
        await rig.AssertRestorableAsync();
    }

    [Fact]
    public async Task Redundant_run_of_a_stopped_follower_is_deleted_in_its_turn()
    {
        var rig = new BackupRig { Retention = Hour }.Start(2);
        await rig.RunAsync(puts: 1);
        rig.Put();
        await rig.Members[1].StopAsync(isGraceful: true);
        await rig.RunAsync(puts: 1);
        var run = Assert.Single((await rig.TimelineAsync()).Redundant).Run.Run;

        await ChurnAsync(rig, 36);
        await rig.TimelineAsync();
        Assert.Empty(rig.Target.Names(run));
    }

    [Fact]
    public async Task Deposed_leader_whose_run_was_deleted_meanwhile_uploads_nothing_more()
    {
        var rig = new BackupRig { Retention = Hour }.Start(2);
        await rig.RunAsync(puts: 1);
        var (paused, run) = (rig.Leader, (await rig.TimelineAsync()).Slices[^1].Run.Run);
        rig.Put();
        rig.Members.Remove(paused);
        rig.Elect(0);
        await ChurnAsync(rig, 36);
        Assert.Empty(rig.Target.Names(run + ObjectNames.HeaderSuffix));
        var before = rig.Target.Names("/");

        await paused.Uploader!.StepAsync();
        await paused.Uploader.Settled;

        Assert.Equal(before, rig.Target.Names("/"));
        Assert.Empty((await rig.AssertRestorableAsync()).Problems);
    }

    // Overwrites and compacts, so that old pieces fall out of use.
    private static async Task ChurnAsync(BackupRig rig, int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            rig.Put(20);
            rig.Commit(new CompactionRequest(rig.Leader.Position.Revision));
            rig.Members.ForEach(static member => member.Defragment());
            await rig.RunAsync(1, Step);
            await rig.RunAsync(2);
        }
    }
}
