using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Log;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A target that is down, slow, lossy or emptied.</summary>
public sealed class FaultyTargetSpec(ITestOutputHelper output)
{
    private static readonly TimeSpan Seconds = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Short_outage_shows_in_the_age_and_leaves_no_gap()
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync();
        rig.Target.IsDown = true;
        await rig.RunAsync(24, Seconds, puts: 5);
        Assert.Equal(24 * Seconds, rig.Leader.Status.Age);
        Assert.Equal(2, rig.Leader.Log.Count(static line => line.Contains("connection refused", StringComparison.Ordinal)));

        rig.Target.IsDown = false;
        await rig.RunAsync(2, Seconds);
        Assert.Empty((await rig.AssertRestorableAsync()).Problems);
        Assert.True(rig.Leader.Status is { Age.Ticks: 0, Gaps: 0, Failures: 24 });
        Assert.True(rig.Leader.HasLogged("works again"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Long_outage_keeps_memory_bounded_and_ends_in_a_recorded_gap_and_a_new_base(bool failsOver)
    {
        var rig = new BackupRig { FeedBytes = 16 * 1024 }.Start(2);
        await rig.RunAsync(puts: 5);
        await rig.RunAsync();
        var before = rig.Leader.Position;
        rig.Target.IsDown = true;
        await rig.RunAsync(20, Seconds, puts: 100);
        Assert.All(rig.Members, static member => Assert.InRange(member.Feed.BufferedBytes, 1, 16 * 1024));
        Assert.True(rig.Leader.Status.Age >= 19 * Seconds);
        if (failsOver)
        {
            rig.Elect(1);
            await rig.RunAsync(10, Seconds);
        }

        rig.Target.IsDown = false;
        await rig.RunAsync(4, Seconds, puts: 1);
        await rig.AssertRestorableAsync();
        var timeline = await rig.TimelineAsync();
        var gap = Assert.Single(timeline.Problems);
        Assert.Equal((BackupProblemKind.Gap, timeline.Ranges[0].Last, 2), (gap.Kind, gap.LastRestorable.GetValueOrDefault(), timeline.Ranges.Length));

        // Without a failover, the object whose upload failed first still arrives.
        Assert.InRange(timeline.Ranges[0].Last.Index, before.Index, before.Index + (failsOver ? 0 : 100));
        Assert.True(rig.Leader.Status is { Gaps: 1, Age.Ticks: 0 });
        var broken = await Assert.ThrowsAsync<BackupBrokenException>(() => Replay.FromAsync(rig.Archive, timeline, timeline.Bases[0], long.MaxValue));
        Assert.Equal(gap, broken.Problem);
    }

    [Fact]
    public async Task Successor_makes_the_base_after_a_gap_at_once_however_often_its_predecessor_has_tried()
    {
        var rig = new BackupRig { FeedBytes = 16 * 1024 }.Start(2);
        await rig.RunAsync(puts: 5);
        rig.Target.IsDown = true;
        await rig.RunAsync(3, Seconds, puts: 200);
        rig.Target.IsDown = false;
        rig.Target.Before = static (_, name) => name.EndsWith(ObjectNames.BaseSuffix, StringComparison.Ordinal)
            ? throw MemoryTarget.Failure()
            : Task.CompletedTask;
        await rig.RunAsync(8, Seconds);
        await rig.Leader.StopAsync(isGraceful: false);
        rig.Target.Before = null;

        rig.Elect(1);
        await rig.RunAsync(1);

        await rig.AssertRestorableAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_that_a_lost_quorum_leaves_unarchived_keep_their_age_and_are_uploaded_later(bool isAtStop)
    {
        var rig = await LeaderlessInAnOutageAsync();
        Assert.Equal(20 * Seconds, rig.Leader.Status.Age);

        rig.Target.IsDown = false;
        await (isAtStop ? rig.Leader.StopAsync(isGraceful: true) : rig.RunAsync(3, Seconds));
        await rig.AssertRestorableAsync();
        Assert.True(isAtStop || rig.Leader.Status is { Age.Ticks: 0, Revision: 0 });
    }

    [Fact]
    public async Task Graceful_stop_without_a_leader_warns_of_old_writes_that_it_cannot_upload()
    {
        var rig = await LeaderlessInAnOutageAsync();
        await rig.Leader.StopAsync(isGraceful: true);
        Assert.True(rig.Leader.HasLogged("newest writes may be missing"));
    }

    [Fact]
    public async Task Follower_that_stops_without_a_leader_uploads_old_writes()
    {
        var rig = await LeaderlessInAnOutageAsync();
        await rig.Leader.StopAsync(isGraceful: false);
        rig.Target.IsDown = false;
        await rig.Members[1].StopAsync(isGraceful: true);
        await rig.AssertRestorableAsync();
    }

    [Fact]
    public async Task Request_that_hangs_shows_in_the_age_times_out_and_is_repeated()
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync();
        rig.Target.Before = static (_, _) => new TaskCompletionSource().Task;
        rig.Put();
        var step = rig.Leader.Uploader!.StepAsync();
        rig.Clock.Advance(2 * Seconds);
        Assert.Equal((false, 2 * Seconds), (step.IsCompleted, rig.Leader.Status.Age));

        rig.Clock.Advance(2 * Seconds);
        await step;
        Assert.True(rig.Leader.HasLogged("no response within 15 s"));
        rig.Target.Before = null;
        await rig.RunAsync();
        await rig.AssertRestorableAsync();
    }

    [Fact]
    public async Task Graceful_stop_gives_up_on_a_hung_target_at_its_deadline()
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync();
        rig.Target.Before = static (_, _) => new TaskCompletionSource().Task;
        rig.Put();
        var stop = rig.Leader.StopAsync(isGraceful: true);
        Assert.False(stop.IsCompleted);
        rig.Clock.Advance(TimeSpan.FromSeconds(4));
        await stop;
        Assert.True(rig.Leader.HasLogged("newest writes may be missing"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(".base")]
    [InlineData("/segments/")]
    [InlineData("/log/")]
    public async Task Objects_that_disappear_from_a_bucket_are_noticed_at_a_later_write_and_replaced_by_a_base(string deleted)
    {
        var rig = new BackupRig().Start();
        await rig.RunAsync(puts: 50);
        Array.ForEach(rig.Target.Names(deleted), rig.Target.Remove);
        await rig.RunAsync(1, TimeSpan.FromMinutes(1), puts: 1);
        await rig.RunAsync();

        await rig.AssertRestorableAsync();
        Assert.Equal(1, rig.Leader.Status.Gaps);
        Assert.True(rig.Leader.HasLogged("has disappeared"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_object_that_disappears_from_the_middle_is_noticed_and_later_writes_become_restorable(bool isOfEarlierLeader)
    {
        var rig = new BackupRig().Start(2);
        await rig.RunAsync(12, puts: 1);
        var lost = rig.Target.Names("/log/")[1];
        if (isOfEarlierLeader)
        {
            rig.Elect(1);
            await rig.RunAsync(12, puts: 1);
        }

        rig.Target.Remove(lost);
        await rig.RunAsync(1, TimeSpan.FromMinutes(1), puts: 1);
        await rig.RunAsync();

        await rig.AssertRestorableAsync();
        Assert.Equal(1, rig.Leader.Status.Gaps);
    }

    [Fact]
    public async Task Base_of_an_earlier_run_that_disappears_between_two_leaders_is_replaced()
    {
        var rig = new BackupRig().Start(2);
        await rig.RunAsync(puts: 1);
        rig.Elect(1);
        await rig.RunAsync(puts: 1);
        await rig.Leader.StopAsync(isGraceful: true);
        rig.Target.Remove(Assert.Single(rig.Target.Names(".base")));

        rig.Elect(0);
        await rig.RunAsync();

        await rig.AssertRestorableAsync();
    }

    [Fact]
    public async Task Directory_that_is_emptied_is_noticed_even_while_idle()
    {
        var rig = new BackupRig { Target = new MemoryTarget { IsLocal = true } }.Start();
        await rig.RunAsync(puts: 5);
        await rig.RunAsync();
        rig.Target.Objects.Clear();
        await rig.RunAsync(24);
        await rig.AssertRestorableAsync();
    }

    [Fact]
    public async Task Piece_that_rots_in_the_target_is_not_inherited_forever()
    {
        var rig = new BackupRig { BaseObjects = 1 }.Start();
        rig.Put(100);
        await rig.RunAsync();
        Array.ForEach(rig.Target.Names("/segments/"), rig.Target.FlipBit);
        await rig.RunAsync(2, puts: 1);
        await rig.RunAsync();
        await rig.AssertRestorableAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public async Task First_base_that_a_leader_leaves_unfinished_is_completed_from_its_pieces(int temporaryFiles)
    {
        var rig = new BackupRig().Start(2);
        rig.Put(500);
        rig.Target.Before = static (_, name) => name.EndsWith(".base", StringComparison.Ordinal) ? throw MemoryTarget.Failure() : Task.CompletedTask;
        await rig.RunAsync(1);
        await rig.Leader.StopAsync(isGraceful: false);
        Assert.Equal(BackupProblemKind.Unfinished, Assert.Single((await rig.TimelineAsync()).Problems).Kind);
        var piece = rig.Target.Names("/segments/")[0];
        for (var number = 0; number < temporaryFiles; number++)
        {
            rig.Target.Objects[$"{piece}.{number}.tmp"] = [];
        }

        rig.Target.Before = null;
        rig.Target.Requests.Clear();

        rig.Elect(1);
        await rig.RunAsync();
        await rig.AssertRestorableAsync();
        Assert.Equal(0, rig.Target.Count("PUT", "/segments/"));
    }

    [Fact]
    public async Task Random_faults_failovers_and_restarts_leave_only_true_points_and_no_loss_that_is_not_recorded()
    {
        var first = SpecEnvironment.NextSeed();
        for (var seed = first; seed < first + SpecEnvironment.Length(brief: 3, full: 60); seed++)
        {
            output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
            await RunRandomAsync(new Random(seed));
        }
    }

    private static async Task RunRandomAsync(Random random)
    {
        var rig = new BackupRig { FeedBytes = 32 * 1024, BaseBytes = 4096, Retention = TimeSpan.FromSeconds(random.Next(1, 120)) }.Start(3);
        var (entries, faults) = (new RandomEntries(random), new Random(random.Next()));
        void Fail()
        {
            lock (faults)
            {
                _ = faults.Next(25) > 0 ? 0 : throw MemoryTarget.Failure();
            }
        }

        rig.Target.Before = (_, _) =>
        {
            Fail();
            return Task.CompletedTask;
        };
        rig.Target.After = (_, _) => Fail();
        for (var step = 0; step < 150; step++)
        {
            for (var count = random.Next(rig.Target.IsDown ? 60 : 12); count > 0; count--)
            {
                rig.Commit(entries.Next(rig.Leader.Store) with { Term = rig.Term });
            }

            var member = rig.Members[random.Next(3)];
            switch (random.Next(40))
            {
                case 0 or 1: rig.Elect(member.Rank); break;
                case 2: rig.Target.IsDown = true; break;
                case 3 or 4 or 5 or 6: rig.Target.IsDown = false; break;
                case 7: member.Defragment(); break;
                case 8 or 9:
                    await member.StopAsync(isGraceful: random.Next(2) == 0);
                    Action start = random.Next(2) == 0 ? member.Start : member.StartWithReplayedLog;
                    start();
                    rig.Elect(random.Next(3));
                    break;
            }

            await rig.RunAsync(1, TimeSpan.FromMilliseconds(random.Next(250, 2000)));
        }

        (rig.Target.IsDown, rig.Target.Before, rig.Target.After) = (false, null, null);
        rig.Commit(new LogEntry(rig.Leader.Position.Index + 1, rig.Term, EntryKind.NoOp, default));
        await rig.RunAsync(6, TimeSpan.FromSeconds(30));
        await rig.AssertRestorableAsync();
        Assert.Empty((await BackupCatalog.ReadAsync(rig.Archive, default)).Problems);
        foreach (var timeline in await Replay.TimelinesAsync(rig.Archive))
        {
            Assert.All(timeline.Problems, static problem => Assert.True(problem.Kind is BackupProblemKind.Gap or BackupProblemKind.Unfinished, $"{problem}"));
            foreach (var found in timeline.Bases)
            {
                var range = timeline.Ranges.Last(range => range.First.Index <= found.Point.Index);
                var (_, points) = await Replay.FromAsync(rig.Archive, timeline, found, range.Last.Index);
                Assert.Equal(rig.History[range.Last.Index].Position, points[^1].Position);
            }
        }
    }

    private static async Task<BackupRig> LeaderlessInAnOutageAsync()
    {
        var rig = new BackupRig().Start(2);
        await rig.RunAsync(puts: 1);
        await rig.RunAsync();
        rig.Target.IsDown = true;
        rig.Put(10);
        await rig.RunAsync(2, Seconds);
        rig.Members.ForEach(member => member.Belief = (MemberId.None, rig.Term));
        await rig.RunAsync(18, Seconds);
        return rig;
    }
}
