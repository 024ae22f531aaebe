using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Utl.Backup;
using ActorEtcd.Specs.Host.Backup.Oracle;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>The reader reports each missing or corrupt object, and claims only what it can restore.</summary>
public sealed class BrokenArchiveSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Loss_or_corruption_of_any_object_is_reported_and_every_range_that_is_left_restores(bool corrupts)
    {
        var rig = await ArchivedAsync();
        var atLeaderChange = rig.Target.Names(".run")[1..3];
        foreach (var name in rig.Target.Names("").Where(name => corrupts || !name.EndsWith(".end", StringComparison.Ordinal)))
        {
            byte[] intact = [.. rig.Target.Objects[name]];
            Action<string> corrupt = corrupts ? rig.Target.FlipBit : rig.Target.Remove;
            corrupt(name);

            // Nothing links the runs on both sides of a lost header at a leader change.
            var timelines = await Replay.TimelinesAsync(rig.Archive);
            Assert.Equal(atLeaderChange.Contains(name) ? 2 : 1, timelines.Length);
            Assert.All(timelines, timeline => Assert.True(timeline.Problems.Length > 0, $"{name} is not reported"));
            Assert.All(timelines.SelectMany(static timeline => timeline.Problems), problem => Assert.True(
                problem.Kind == (corrupts ? BackupProblemKind.Corrupt : BackupProblemKind.Missing) && (!corrupts || problem.Name == name), $"{name}: {problem}"));
            foreach (var (timeline, range) in timelines.SelectMany(static timeline => timeline.Ranges, static (timeline, range) => (timeline, range)))
            {
                var (_, points) = await Replay.FromAsync(rig.Archive, timeline, timeline.Bases.First(found => found.Point == range.First), range.Last.Index);
                Assert.Equal(rig.History[range.Last.Index].Position, points[^1].Position);
            }

            if (!corrupts)
            {
                var listed = await Replay.TimelinesAsync(rig.Archive, readsAll: false);
                Assert.Equal(timelines.SelectMany(static timeline => timeline.Ranges), listed.SelectMany(static timeline => timeline.Ranges));
            }

            rig.Target.Objects[name] = intact;
        }
    }

    [Fact]
    public async Task Replay_stops_at_a_missing_or_corrupt_log_object_with_the_last_revision_before_it()
    {
        var rig = await ArchivedAsync();
        foreach (var name in rig.Target.Names("/log/"))
        {
            foreach (var corrupt in new Action<string>[] { rig.Target.Remove, rig.Target.FlipBit })
            {
                byte[] intact = [.. rig.Target.Objects[name]];
                corrupt(name);
                var timeline = Assert.Single((await BackupCatalog.ReadAsync(rig.Archive, default)).Timelines);
                var broken = await Assert.ThrowsAsync<BackupBrokenException>(() => Replay.FromAsync(rig.Archive, timeline, timeline.Bases[0], long.MaxValue));
                var last = rig.History[ObjectNames.RangeOf(name[^37..])!.Value.First - 1];
                Assert.Equal(last.Position, broken.Problem.LastRestorable?.Position);
                Assert.Contains($"last restorable revision before it is {last.Revision},", broken.Message, StringComparison.Ordinal);
                rig.Target.Objects[name] = intact;
            }
        }
    }

    [Fact]
    public async Task Corrupt_newest_object_is_uploaded_again_by_the_next_leader()
    {
        var rig = await ArchivedAsync();
        rig.Target.FlipBit(rig.Target.Names("/log/")[^1]);
        rig.Members[0].StartWithReplayedLog();
        rig.Elect(0);
        await rig.RunAsync();
        Assert.Empty((await rig.AssertRestorableAsync()).Problems);
    }

    [Theory]
    [InlineData("corrupt log", false)]
    [InlineData("cold log", false)]
    [InlineData("missing log", false)]
    [InlineData("missing header", true)]
    public async Task Latest_state_beyond_the_branch_of_a_stopped_follower_is_refused_after_a_loss(string loss, bool changesLeader)
    {
        var rig = new BackupRig().Start(3);
        await rig.RunAsync(puts: 1);
        rig.Put(2);
        await rig.Members[2].StopAsync(isGraceful: true);
        if (changesLeader)
        {
            rig.Put();
            await rig.Leader.StopAsync(isGraceful: true);
            rig.Elect(1);
        }

        rig.Put(2);
        await rig.RunAsync();
        await rig.Leader.StopAsync(isGraceful: loss == "missing log");
        Assert.NotEmpty((await rig.AssertRestorableAsync()).Redundant);

        Action<string> lose = loss switch { "corrupt log" => rig.Target.FlipBit, "cold log" => name => rig.Target.Cold[name] = true, _ => rig.Target.Remove };
        lose(rig.Target.NamesInUploadOrder(loss == "missing header" ? ".run" : "/log/")[^1]);
        var timeline = Assert.Single((await BackupCatalog.ReadAsync(rig.Archive, default)).Timelines);
        var attempt = await RestoreAttempt.RunAsync(rig.Archive, timeline, RestoreTarget.Latest);
        Assert.True(attempt is { State: null, Offered: not null }, $"the cluster reached revision {rig.Leader.Position.Revision}, and a restore {attempt}");
        Assert.NotEmpty((await rig.TimelineAsync()).Problems);
    }

    [Fact]
    public async Task Cluster_that_was_put_back_to_before_a_corrupt_newest_object_begins_its_own_timeline()
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync(puts: 1);
        await rig.RunAsync();
        var copied = rig.Entries.Count;
        rig.Put(5);
        await rig.Leader.StopAsync(isGraceful: true);
        rig.Target.FlipBit(rig.Target.Names("/log/")[^1]);

        rig.Rewind(copied);
        rig.Elect(0);
        await rig.RunAsync();
        Assert.Empty((await rig.AssertRestorableAsync()).Problems);
        Assert.Single(await Replay.TimelinesAsync(rig.Archive), static timeline => !timeline.Problems.IsEmpty);
    }

    [Theory]
    [InlineData("/runs/")]
    [InlineData("/log/")]
    [InlineData("/segments/")]
    public async Task Timeline_with_one_kind_of_object_left_is_reported(string kind)
    {
        var rig = await ArchivedAsync();
        foreach (var name in rig.Target.Names("").Except(rig.Target.Names(kind)).Union(rig.Target.Names(".run")))
        {
            rig.Target.Remove(name);
        }

        var catalog = await BackupCatalog.ReadAsync(rig.Archive, default);
        Assert.Contains(catalog.Problems, static problem => problem.Kind == BackupProblemKind.Missing);
    }

    [Theory]
    [InlineData(2, 9)]
    [InlineData(9, 2)]
    public async Task Fork_that_has_lost_objects_does_not_let_the_other_pass_for_the_only_timeline(int ownPuts, int clonePuts)
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync(puts: 1);
        await rig.RunAsync();
        var shared = rig.Target.Names("");
        var clone = rig.Clone();
        clone.Put(clonePuts);
        await clone.RunAsync();
        await clone.Leader.StopAsync(isGraceful: true);
        string[] cloned = [.. rig.Target.Names("").Except(shared)];
        rig.Put(ownPuts);
        await rig.Leader.StopAsync(isGraceful: true);
        Assert.Equal(2, (await Replay.TimelinesAsync(rig.Archive)).Length);

        string[][] losses =
        [
            [.. rig.Target.Names("/log/").Except(shared).Except(cloned)],
            [.. rig.Target.Names("/log/").Intersect(cloned)],
            [.. rig.Target.Names(".run").Intersect(cloned)],
            [.. rig.Target.Names("/runs/").Intersect(cloned)],
        ];
        foreach (var names in losses)
        {
            foreach (var lose in new Action<string>[] { rig.Target.Remove, rig.Target.FlipBit, name => rig.Target.Cold[name] = true })
            {
                var intact = names.ToDictionary(static name => name, name => rig.Target.Objects[name].ToArray());
                Array.ForEach(names, lose);
                var catalog = await BackupCatalog.ReadAsync(rig.Archive, default);
                Assert.Throws<CtlException>(() => TimelineChoice.Of(new UndoAttempt(rig, timelineName: null), catalog));
                Array.ForEach(names, name => rig.Target.Objects[name] = intact[name]);
                rig.Target.Cold.Clear();
            }
        }
    }

    [Fact]
    public async Task Archive_that_has_lost_a_whole_run_stays_one_timeline_with_its_latest_state()
    {
        var rig = new BackupRig { BaseObjects = 2 }.Start();
        await rig.RunAsync(24, puts: 1);
        await rig.RunAsync();
        var lost = (await rig.TimelineAsync()).Slices[1].Run.Run;
        Array.ForEach([.. rig.Target.Names($"/runs/{lost}"), .. rig.Target.Names($"/log/{lost}")], rig.Target.Remove);

        var timeline = await rig.TimelineAsync();
        Assert.NotEmpty(timeline.Problems);
        Assert.Equal(rig.Leader.Position, timeline.Ranges[^1].Last.Position);
    }

    [Fact]
    public async Task Foreign_objects_are_ignored()
    {
        var rig = await ArchivedAsync();
        var timeline = await rig.TimelineAsync();
        string[] names = ["notes.txt", "lost+found/x", $"{timeline.Directory}/runs/.DS_Store", $"{timeline.Directory}/log/x/y", $"{rig.Target.Names("/log/")[0]}.tmp"];
        Array.ForEach(names, name => rig.Target.Objects[name] = [1]);
        Assert.Empty((await rig.AssertRestorableAsync()).Problems);
        Assert.Equal(rig.Target.Names("/segments/").Concat(rig.Target.Names("/log/")).Except(names).Sum(name => rig.Target.Objects[name].Length), timeline.Bytes);
    }

    /// <summary>Three bases, a leader change and a graceful stop.</summary>
    private static async Task<BackupRig> ArchivedAsync()
    {
        var rig = new BackupRig { BaseObjects = 4 }.Start(2);
        rig.Put(40);
        await rig.RunAsync(7, 2 * BackupRig.Tick, puts: 3);
        await rig.Leader.StopAsync(isGraceful: false);
        rig.Elect(1);
        await rig.RunAsync(6, 2 * BackupRig.Tick, puts: 3);
        await rig.Leader.StopAsync(isGraceful: true);
        var timeline = await rig.AssertRestorableAsync();
        Assert.Equal((3, 4, 0), (timeline.Bases.Length, timeline.Slices.Length, timeline.Problems.Length));
        return rig;
    }
}
