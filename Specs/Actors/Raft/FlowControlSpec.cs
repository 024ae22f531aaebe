using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Flow;
using ActorEtcd.Raft.Health;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class FlowControlSpec
{
    private const int WindowBytes = 4 << 20;
    private const int Reserve = WindowBytes / 4;

    /// <summary>Four of these fill the window.</summary>
    private static readonly string Large = new('x', (WindowBytes / 4) - Window.EntryOverheadBytes);

    [Fact]
    public void Follower_with_a_full_window_is_silent_until_it_has_room_for_more_than_a_little()
    {
        var follower = FullFollower();
        var next = Append(1, 4, 1, 5, Entry(5, 1));
        var nudge = Append(1, 9, 1, 9);

        Assert.Empty(follower.Receive(next).Sent<PeerMessage>());
        Assert.Empty(follower.Receive(nudge).Sent<PeerMessage>());
        follower.Applied(4).State.Flow.SetCheckpointBacklog(WindowBytes - 1);
        Assert.Equal(4, follower.Receive(next).State.Log.LastIndex);

        follower.State.Flow.SetCheckpointBacklog(WindowBytes - Reserve);
        Assert.False(follower.Receive(nudge).SentOne<PeerMessage.AppendReply>().Accepted);
        Assert.Equal(5, follower.Receive(next).State.Log.LastIndex);
    }

    [Fact]
    public void Follower_with_a_full_window_responds_to_heartbeats_and_cannot_lead()
    {
        var heartbeat = new PeerMessage.Heartbeat(Second, Me, 1, 4, 0, 0);

        var report = FullFollower().Receive(heartbeat).SentOne<PeerMessage.HeartbeatReply>().Report!;

        Assert.Equal((false, new Window(WindowBytes, 0, 4)), (report.CanLead, report.Window));
    }

    [Fact]
    public void Uncommitted_entries_never_keep_out_the_first_entry_of_a_new_leader()
    {
        var follower = Member()
            .Receive(Append(1, 0, 0, 0, [.. Enumerable.Range(1, 9).Select(i => Entry(i, 1, Large))]));

        follower.Flush().Receive(Append(2, 9, 1, 0, Entry(10, 2))).Flush();

        Assert.Equal(10, follower.SentOne<PeerMessage.AppendReply>().Index);
    }

    [Fact]
    public void Slowest_stage_is_the_one_that_most_entries_wait_for()
    {
        var follower = Member().Receive(Append(1, 0, 0, 1, Entry(1, 1, Large)));
        Assert.Equal(Stage.Wal, follower.State.Flow.SlowestStage);
        Assert.Equal(Stage.Apply, follower.Flush().State.Flow.SlowestStage);

        follower.Applied(1).State.Flow.SetCheckpointBacklog(Reserve);

        Assert.Equal(Stage.Checkpoint, follower.State.Flow.SlowestStage);
    }

    [Fact]
    public void Stage_that_stays_behind_is_reported_once_a_minute()
    {
        var (follower, monitor) = (FullFollower(), new BacklogMonitor());

        Stage?[] reports = [.. Enumerable.Range(0, 130).Select(_ => monitor.Check(follower.After(500).State))];

        Assert.Equal([1, 121], reports.Index().Where(static r => r.Item == Stage.Apply).Select(static r => r.Index));
        Assert.Equal(WindowBytes, monitor.BytesOf(Stage.Apply));
    }

    [Fact]
    public void Slow_follower_gets_no_more_than_its_window_and_does_not_slow_the_quorum()
    {
        var leader = Leader();
        Report(leader, Third, freeBytes: 2 * Reserve);
        var sent = 0;
        for (var i = 0; i < 8; i++)
        {
            sent += leader.Propose(Large).Sent<PeerMessage.AppendEntries>().Count(static m => m.To == Third);
            leader.Flush().Accept(Second, leader.State.Log.LastIndex).Applied(leader.State.Log.LastIndex);
            leader.Do(static (s, fx) => RaftCore.CheckpointSaved(s, Manifest(s.Log.LastIndex, s.Term), fx));
        }

        Assert.Equal((9, 2), (leader.State.Log.CommitIndex, sent));
        leader.Accept(Third, 3);
        var resumed = Report(leader, Third, freeBytes: Reserve, commitIndex: 3).SentOne<PeerMessage.AppendEntries>();
        Assert.Equal(4, Assert.Single(resumed.Entries).Index);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Quorum_at_its_bound_admits_only_the_small_proposals_of_a_batch(bool isThirdDown)
    {
        var leader = isThirdDown ? Leader().After(2000) : Report(Leader(), Third, freeBytes: 0);
        Report(leader, Second, freeBytes: Reserve);

        var refusal = Assert.Single(leader.Propose(Large, "small").Effects.OfType<RaftEffect.RefuseProposals>());

        Assert.Equal((ProposalRefusal.Overloaded, Large.Length), (refusal.Reason, refusal.Payloads.Single().Length));
        Assert.Equal((2, 5), (leader.State.Log.LastIndex, leader.State.Log[2].Data.Length));
    }

    [Theory]
    [InlineData(3000, 100, true)]
    [InlineData(3000, 1000, false)]
    [InlineData(1000, 100, false)]
    public void Leader_counts_on_the_queue_of_a_follower_only_if_that_is_much_slower(
        int followerMilliseconds, int ownMilliseconds, bool admits)
    {
        var leader = Report(Leader(), Third, freeBytes: 0);
        leader.State.Flow.CheckpointTime = TimeSpan.FromMilliseconds(ownMilliseconds);
        Report(leader, Second, WindowBytes, stageMilliseconds: followerMilliseconds, queueBytes: WindowBytes - Reserve);

        Assert.Equal(admits ? 2 : 1, leader.Propose(Large).State.Log.LastIndex);
    }

    [Fact]
    public void Entry_larger_than_the_whole_window_is_admitted_and_sent()
    {
        var leader = Report(Report(Leader(), Second, Reserve + 1), Third, Reserve + 1);

        leader.Propose(new string('x', 2 * WindowBytes));

        Assert.Equal(2, leader.Sent<PeerMessage.AppendEntries>().Count());
    }

    [Fact]
    public void Flood_of_small_writes_leaves_room_for_a_compaction_and_a_membership_change()
    {
        var leader = Leader();
        leader.State.Flow.SetCheckpointBacklog(WindowBytes - Reserve);
        leader.Propose([.. Enumerable.Repeat(new string('x', 20), Reserve / 20)]);
        var flooded = leader.State.Log.LastIndex;
        Assert.NotEmpty(leader.Propose(new string('x', 20)).Effects.OfType<RaftEffect.RefuseProposals>());

        leader.Do(static (s, fx) => RaftCore.Propose(s, [new byte[30]], fx, isReserved: true));
        var change = new ConfigurationChange(ConfigurationChangeKind.AddLearner, Fourth, new byte[500]);
        leader.Do((s, fx) => RaftCore.ProposeConfigurationChange(s, ConfigurationChangeCodec.Encode(change), fx));

        Assert.Equal(flooded + 2, leader.State.Log.LastIndex);
    }

    [Fact]
    public void Log_that_a_start_could_not_checkpoint_leaves_the_reserve_free()
    {
        var member = new CoreMember(1, new(1, Me, null, [Entry(1, 1)], 1), Small).Applied(1);
        member.State.Flow.SetCheckpointBacklog(10L * WindowBytes);
        member.Flush().Flush().Applied(2);

        member.Propose(Large, "delete");

        Assert.Equal((3, 6), (member.State.Log.LastIndex, member.State.Log[3].Data.Length));
    }

    [Fact]
    public void Follower_that_is_behind_forwards_what_the_quorum_can_commit_without_it() =>
        Assert.Single(FullFollower().Propose(Large).Sent<PeerMessage.ForwardProposals>());

    [Fact]
    public void Follower_forwards_only_what_the_leader_has_room_for()
    {
        var leader = Leader();
        leader.State.Flow.SetCheckpointBacklog(WindowBytes - Reserve);
        var heartbeat = leader.Do(RaftCore.HeartbeatTimeout).Sent<PeerMessage.Heartbeat>().First();

        var follower = Member().Receive(heartbeat with { From = Second, To = Me }).Propose(Large, "small");

        Assert.Equal(5, follower.SentOne<PeerMessage.ForwardProposals>().Payloads.Single().Length);
        Assert.Single(follower.Effects.OfType<RaftEffect.RefuseProposals>());
    }

    [Theory]
    [InlineData(0, 100, true)]
    [InlineData(0, 3000, false)]
    [InlineData(Reserve, 100, false)]
    public void Leader_hands_over_only_if_it_is_held_up_by_a_checkpoint_that_is_much_faster_elsewhere(
        int roomBytes, int followerMilliseconds, bool handsOver)
    {
        var leader = Leader();
        leader.State.Flow.SetCheckpointBacklog(WindowBytes - Reserve - roomBytes);

        // The present checkpoint may have only just begun.
        leader.State.Flow.CheckpointTime = TimeSpan.FromSeconds(5);
        for (var beat = 0; beat < 15 && leader.State.Transfer is null; beat++)
        {
            Report(leader.After(100), Second, WindowBytes, stageMilliseconds: followerMilliseconds);
            Report(leader, Third, WindowBytes, stageMilliseconds: followerMilliseconds);
            leader.Do(RaftCore.HeartbeatTimeout);
        }

        Assert.Equal(handsOver, leader.State.Transfer is not null);
    }

    [Theory]
    [InlineData(3, 100, true)]
    [InlineData(3, 3000, false)]
    [InlineData(1, 100, false)]
    public void Leader_hands_over_only_if_it_is_held_up_by_applying_that_is_much_faster_elsewhere(
        int entries, int followerMilliseconds, bool handsOver)
    {
        var leader = Leader();
        var last = 1 + entries;
        leader.State.Log.Append([.. Enumerable.Range(2, entries).Select(i => Entry(i, leader.State.Term, Large))]);
        leader.Accept(Second, last).Accept(Third, last);
        for (var beat = 0; beat < 40 && leader.State.Transfer is null; beat++)
        {
            leader.After(100).State.Flow.TimeApplying();
            Report(leader, Second, WindowBytes, last, followerMilliseconds);
            Report(leader, Third, WindowBytes, last, followerMilliseconds);
            leader.Do(RaftCore.HeartbeatTimeout);
        }

        Assert.Equal(handsOver, leader.State.Transfer is not null);
    }

    [Fact]
    public void Leader_whose_short_entries_have_written_a_window_is_held_up_by_its_checkpoint()
    {
        var (leader, monitor) = (Leader(), new BacklogMonitor());
        leader.State.Flow.HeldBytes = WindowBytes;
        leader.State.Flow.CheckpointWaited = leader.State.Flow.CheckpointTime = TimeSpan.FromSeconds(5);

        Assert.Equal(TimeSpan.FromSeconds(5), leader.State.Flow.HeldUpTime);
        Assert.Equal(Stage.Checkpoint, monitor.Check(leader.State));
    }

    [Theory]
    [InlineData(0, 20, 0, true)]
    [InlineData(WindowBytes, 20, 0, false)]
    [InlineData(0, 5, 0, false)]
    [InlineData(0, 20, 10, false)]
    public void Leader_of_a_pair_gives_up_a_follower_only_if_its_hung_checkpoint_holds_up_writes(
        int freeBytes, int followerSeconds, int ownSeconds, bool givesUp)
    {
        var pair = PairMember.LeaderThatRead(PairMember.OpenAt(1));
        pair.State.Flow.CheckpointTime = TimeSpan.FromSeconds(ownSeconds);
        for (var beat = 0; beat < 10; beat++)
        {
            pair.Core.Accept(Second, pair.State.Log.LastIndex);
            Report(pair.Core, Second, freeBytes, pair.State.Log.CommitIndex, followerSeconds * 1000);
            pair.Tick();
        }

        Assert.Equal(givesUp, pair.State.Pair.Peer.HasFailed);
    }

    [Fact]
    public void Offsets_follow_truncation_compaction_and_restored_entries()
    {
        LogEntry[] entries = [.. Enumerable.Range(1, 300).Select(static i => Entry(i, 1, new string('x', i)))];
        var log = new RaftLog(0, 0);
        log.Append([.. entries[..100], Entry(101, 1, Large)]);
        log.TruncateFrom(101);
        log.Compact(90);
        log.Append([.. entries[100..]]);
        Assert.True(log.TryRestore(LogRecovered.Nothing with { Entries = [.. entries] }));

        Assert.All(
            entries, e => Assert.Equal(Window.CostOf(e.Data), log.OffsetAt(e.Index) - log.OffsetAt(e.Index - 1)));
        Assert.Equal((log.OffsetAt(0), log.OffsetAt(300)), (log.OffsetAt(-5), log.OffsetAt(long.MaxValue)));
    }

    /// <summary>A follower without a queue is like one with a full queue; see <see cref="WalQueueSpec"/>.</summary>
    private static RaftSettings Small(RaftSettings settings) =>
        settings with { WindowBytes = WindowBytes, QueueBytes = 0 };

    private static CoreMember Member() => new(adjust: Small);

    private static CoreMember Leader() => Member().LeadOpenly().Accept(Third, 1).Applied(1);

    private static CoreMember FullFollower() =>
        Member().Receive(Append(1, 0, 0, 4, [.. Enumerable.Range(1, 4).Select(i => Entry(i, 1, Large))])).Flush();

    private static CoreMember Report(
        CoreMember leader,
        MemberId from,
        long freeBytes,
        long commitIndex = 1,
        int stageMilliseconds = 0,
        long queueBytes = 0)
    {
        var report = new FollowerReport(CanLead: true, 0, TimeSpan.Zero, 0)
        {
            Window = new(WindowBytes, freeBytes, commitIndex) { QueueBytes = queueBytes },
            StageTime = TimeSpan.FromMilliseconds(stageMilliseconds),
        };
        var state = leader.State;
        return leader.Receive(
            new PeerMessage.HeartbeatReply(from, Me, state.Term, commitIndex, 0, state.Now.Ticks, report));
    }
}
