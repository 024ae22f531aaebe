using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>The corners of placement and outages that <c>SickMemberSimulationSpec</c> does not reach.</summary>
public sealed class HealthSpec
{
    private static readonly MemberId Me = CoreMember.Me;
    private static readonly MemberId Second = CoreMember.Second;
    private static readonly MemberId Third = CoreMember.Third;
    private static readonly FollowerReport Preferred = new(CanLead: true, Unreached: 0, TimeSpan.Zero, Priority: 1);

    [Fact]
    public void Successor_that_never_takes_over_is_tried_ever_more_rarely()
    {
        var member = new CoreMember(voters: 2).LeadOpenly();
        Assert.Equal(5, Enumerable.Range(0, 600).Count(_ => BeatMoves(member)));
    }

    [Fact]
    public void Choice_of_an_operator_overrides_priorities_for_ten_minutes()
    {
        var member = new CoreMember(voters: 2).Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0));
        member.Receive(new PeerMessage.TimeoutNow(Second, Me, 1, IsChoice: true)).Flush();
        member.Receive(new PeerMessage.VoteReply(Second, Me, 2, Granted: true)).Flush().Accept(Second, 1);
        Assert.InRange(Enumerable.Range(0, 7000).First(_ => BeatMoves(member)), 6000, 6020);
    }

    [Theory]
    [InlineData(true, 3UL)]
    [InlineData(false, 2UL)]
    public void Leader_that_stops_hands_over_to_the_preferred_member_if_that_can_lead(bool canLead, ulong successor)
    {
        var member = new CoreMember().LeadOpenly();
        member.Accept(Third, member.State.Log.LastIndex);
        member.Receive(new PeerMessage.HeartbeatReply(Third, Me, member.State.Term, 0, 0, 0, Preferred with { CanLead = canLead }));
        member.Do((s, fx) => RaftCore.TransferLeadership(s, MemberId.None, fx));
        Assert.Equal(new MemberId(successor), member.SentOne<PeerMessage.TimeoutNow>().To);
    }

    /// <summary>Member 5 is down.</summary>
    [Theory]
    [InlineData(0b10000, true)]
    [InlineData(0b01000, false)]
    public void Leader_whose_disk_stalls_moves_only_to_a_member_known_to_reach_a_quorum(long unreached, bool moves)
    {
        var member = new CoreMember(voters: 5).Receive(new PeerMessage.TimeoutNow(Second, Me, 1)).Flush();
        MemberId[] peers = [Second, Third, new(4)];
        Array.ForEach(peers, peer => member.Receive(new PeerMessage.VoteReply(peer, Me, 2, Granted: true)));
        var report = Preferred with { Unreached = 1, UnreachedSet = unreached };
        for (var second = 0; second < 3; second++)
        {
            member.After(1000);
            foreach (var peer in peers)
            {
                member.Accept(peer, 1).Receive(new PeerMessage.HeartbeatReply(peer, Me, 2, 0, 0, 0, report));
            }

            member.Do(RaftCore.HeartbeatTimeout);
        }

        Assert.Equal(moves, member.Sent<PeerMessage.TimeoutNow>().Any());
    }

    [Fact]
    public void Leader_that_must_stay_with_a_hung_disk_refuses_proposals_beyond_its_bound()
    {
        var member = new CoreMember(adjust: s => s with { UncommittedBytesMax = 10_000 }).LeadOpenly();
        for (var i = 0; i < 100; i++)
        {
            member.After(100).Propose("a").Accept(Second, member.State.Log.LastIndex).Accept(Third, member.State.Log.LastIndex);
        }

        Assert.InRange(member.State.Persist.Bytes, 5_000, 11_000);
    }

    [Fact]
    public void Follower_whose_disk_hangs_queues_one_response_for_a_repeated_append()
    {
        var member = new CoreMember().Receive(CoreMember.Append(1, 0, 0, 0, CoreMember.Entry(1, 1))).Receive(CoreMember.Append(1, 1, 1, 0));
        var writes = member.State.Persist;
        writes.Acknowledge(writes.Requested, TimeSpan.Zero);
        Assert.True(writes.TryRelease(out _));
        Assert.False(writes.TryRelease(out _));
    }

    [Fact]
    public void Follower_that_is_ahead_of_its_hung_disk_does_not_campaign()
    {
        var member = new CoreMember().Receive(CoreMember.Append(1, 0, 0, 1, CoreMember.Entry(1, 1)));
        Assert.Empty(member.TimeOut().Sent<PeerMessage.RequestPreVote>());
        Assert.NotEmpty(member.Flush().TimeOut().Sent<PeerMessage.RequestPreVote>());
    }

    [Theory]
    [InlineData(1, 3UL)]
    [InlineData(3, 2UL)]
    public void Leader_with_two_better_followers_moves_to_the_best(int priorityOfSecond, ulong successor)
    {
        var member = new CoreMember().LeadOpenly().Accept(Third, 1);
        void Report(MemberId from, int priority) => member.Receive(new PeerMessage.HeartbeatReply(
            from, Me, member.State.Term, 0, 0, member.State.Now.Ticks, Preferred with { Priority = priority }));
        for (var beat = 0; beat < 100 && member.State.Transfer is null; beat++)
        {
            Report(Second, priorityOfSecond);
            Report(Third, 2);
            member.After(100).Do(RaftCore.HeartbeatTimeout);
        }

        Assert.Equal(new MemberId(successor), member.SentOne<PeerMessage.TimeoutNow>().To);
    }

    [Fact]
    public void Leader_whose_disk_is_behind_but_completes_writes_refuses_no_proposal()
    {
        var member = new CoreMember(adjust: static s => s with { UncommittedBytesMax = 1000 }).LeadOpenly();
        for (var round = 0; round < 20; round++)
        {
            member.After(500).Propose("a").Propose("b");
            Assert.Empty(member.Effects.OfType<RaftEffect.RefuseProposals>());
            member.Accept(Second, member.State.Log.LastIndex).Accept(Third, member.State.Log.LastIndex);
            member.Do(static (s, fx) => RaftCore.Persisted(s, s.Persist.Acknowledged + 1, fx));
        }
    }

    [Fact]
    public void Follower_whose_disk_is_busy_postpones_the_write_of_its_commit_index()
    {
        var member = new CoreMember().Receive(CoreMember.Append(1, 0, 0, 0, CoreMember.Entry(1, 1))).Flush();
        member.Receive(CoreMember.Append(1, 1, 1, 0, CoreMember.Entry(2, 1)));
        var heartbeat = new PeerMessage.Heartbeat(Second, Me, 1, CommitIndex: 1, 0, 0);
        Assert.Empty(member.Receive(heartbeat).Receive(heartbeat).Effects.OfType<RaftEffect.WriteCommit>());
        Assert.Single(member.Flush().Receive(heartbeat).Effects.OfType<RaftEffect.WriteCommit>());
    }

    [Fact]
    public void Follower_that_a_new_leader_does_not_hear_counts_the_silence_from_the_change()
    {
        var member = new CoreMember().Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0)).Flush().After(1000);
        var unheard = new PeerMessage.Heartbeat(Third, Me, 2, 0, 0, 0, IsUnheard: true);
        for (var beat = 0; beat <= 5; beat++)
        {
            RaftCore.CheckHealth(member.After(500).Receive(unheard).Flush().State);
            Assert.Equal(beat == 5 ? Outage.Isolated : Outage.None, member.State.Health.Outage.Current);
        }
    }

    [Fact]
    public void Leader_that_was_starved_judges_no_follower_until_its_grace_is_over()
    {
        var member = new CoreMember(voters: 2).LeadOpenly();
        for (var beat = 0; beat < 30; beat++)
        {
            RaftCore.HeartbeatLate(member.State);
            Assert.False(BeatMoves(member));
        }

        Assert.Contains(Enumerable.Range(0, 30), _ => BeatMoves(member));
    }

    [Fact]
    public void Report_of_nothing_received_does_not_end_the_probing()
    {
        var member = new CoreMember().LeadOpenly();
        member.Receive(new PeerMessage.HeartbeatReply(Third, Me, member.State.Term, 0, 0, 0, Preferred));
        Assert.Equal(ProgressState.Probe, member.State.Leading!.Find(Third)!.State);
    }

    [Fact]
    public void Leader_with_a_hung_disk_takes_one_more_proposal_at_its_bound()
    {
        var bound = new CoreMember().LeadOpenly().Propose("a").State.Persist.Bytes;
        var member = new CoreMember(adjust: s => s with { UncommittedBytesMax = bound }).LeadOpenly().Propose("a");
        Assert.Empty(member.After(1000).Propose("b").Effects.OfType<RaftEffect.RefuseProposals>());
        Assert.Single(member.Propose("c").Effects.OfType<RaftEffect.RefuseProposals>());
    }

    [Fact]
    public void Follower_after_a_pause_has_an_outage_only_if_the_silence_goes_on()
    {
        var heartbeat = new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0);
        var member = new CoreMember().Receive(heartbeat).Flush();
        var outage = member.State.Health.Outage;
        RaftCore.CheckHealth(member.After(60_000).State);
        for (var check = 0; check < 5; check++)
        {
            Assert.Equal(Outage.None, outage.Current);
            RaftCore.CheckHealth(member.After(500).State);
        }

        Assert.Equal(Outage.Isolated, outage.Current);
        member.Receive(heartbeat);
        Assert.Equal(Outage.None, outage.Current);
    }

    [Fact]
    public void Leader_that_is_deposed_after_a_long_term_keeps_its_clients_during_the_election()
    {
        var member = new CoreMember(voters: 2).LeadOpenly();
        for (var beat = 0; beat < 10; beat++)
        {
            RaftCore.PeerResponded(member.After(500).State, Second);
            RaftCore.CheckHealth(member.Accept(Second, 1).Do(RaftCore.HeartbeatTimeout).State);
        }

        member.Receive(new PeerMessage.RequestVote(Second, Me, 2, 1, 1, Transfer: true));
        RaftCore.CheckHealth(member.State);
        Assert.Equal((RaftRole.Follower, Outage.None), (member.State.Role, member.State.Health.Outage.Suspected));
    }

    private static bool BeatMoves(CoreMember member) => member
        .Receive(new PeerMessage.HeartbeatReply(Second, Me, member.State.Term, 0, 0, member.State.Now.Ticks, Preferred))
        .After(100).Do(RaftCore.HeartbeatTimeout).Effects.OfType<RaftEffect.LeaderMoving>().Any();
}
