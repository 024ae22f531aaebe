using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class TransferSpec
{
    private static readonly MemberId Me = CoreMember.Me;
    private static readonly MemberId Second = CoreMember.Second;
    private static readonly MemberId Third = CoreMember.Third;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leader_whose_disk_stalls_transfers_leadership_only_if_a_quorum_has_more_on_its_disks(bool isQuorum)
    {
        var member = new CoreMember().LeadOpenly();
        member.Propose("a");
        member.Accept(Second, member.State.Log.LastIndex);
        member.Accept(Third, member.State.Log.LastIndex - (isQuorum ? 0 : 1));

        Assert.Equal(isQuorum, HandsOverToHealthyFollowers(member));
    }

    [Fact]
    public void Leader_whose_disk_stalls_goes_on_when_no_follower_has_more_on_its_disk()
    {
        var member = new CoreMember().LeadOpenly();
        member.Propose("a");

        Assert.False(HandsOverToHealthyFollowers(member));
        Assert.Equal(RaftRole.Leader, member.State.Role);
    }

    [Fact]
    public void Target_that_has_everything_is_notified_at_once()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.TransferLeadership(s, Second, fx));
        Assert.Equal(Second, member.SentOne<PeerMessage.TimeoutNow>().To);
        member.Receive(new PeerMessage.Heartbeat(Second, Me, member.State.Term + 1, 0, 0, 0));
        Assert.Equal(Second, Assert.Single(member.Effects.OfType<RaftEffect.TransferSucceeded>()).Leader);
    }

    [Fact]
    public void Target_that_lags_is_notified_when_it_has_caught_up_and_proposals_wait()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.TransferLeadership(s, Third, fx));
        Assert.Empty(member.Sent<PeerMessage.TimeoutNow>());
        member.Propose("a");
        Assert.Equal(
            ProposalRefusal.LeadershipTransfer,
            Assert.Single(member.Effects.OfType<RaftEffect.RefuseProposals>()).Reason);
        member.Accept(Third, member.State.Log.LastIndex);
        Assert.Equal(Third, member.SentOne<PeerMessage.TimeoutNow>().To);
    }

    [Fact]
    public void Transfer_is_given_up_after_an_election_timeout()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.TransferLeadership(s, Third, fx));
        member.After(600).Receive(new PeerMessage.HeartbeatReply(Second, Me, member.State.Term, 0, 0, 0));
        member.After(500).Do(RaftCore.HeartbeatTimeout);
        Assert.Single(member.Effects.OfType<RaftEffect.TransferFailed>());
        member.Propose("a");
        Assert.Empty(member.Effects.OfType<RaftEffect.RefuseProposals>());
    }

    [Fact]
    public void Transfer_that_is_asked_for_again_keeps_its_deadline()
    {
        var member = new CoreMember().LeadOpenly().Do((s, fx) => RaftCore.TransferLeadership(s, Third, fx));
        member.After(900).Do((s, fx) => RaftCore.TransferLeadership(s, Third, fx));
        Beat(member);
        Assert.Single(member.Effects.OfType<RaftEffect.TransferFailed>());
    }

    [Fact]
    public void Transfer_to_any_member_fails_at_once_if_only_a_learner_responds()
    {
        var member = new CoreMember().LeadOpenly().WithLearner().After(1000).Accept(CoreMember.Fourth, 1);
        member.Do((s, fx) => RaftCore.TransferLeadership(s, MemberId.None, fx));
        Assert.Equal(new RaftEffect.TransferFailed("no other voter responds"), Assert.Single(member.Effects));
    }

    [Fact]
    public void Best_target_is_the_voter_that_lags_least()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.TransferLeadership(s, MemberId.None, fx));
        Assert.Equal(Second, member.SentOne<PeerMessage.TimeoutNow>().To);
    }

    [Fact]
    public void Member_that_is_not_the_leader_refuses()
    {
        var member = new CoreMember();
        member.Do((s, fx) => RaftCore.TransferLeadership(s, Second, fx));
        Assert.Single(member.Effects.OfType<RaftEffect.TransferFailed>());
    }

    [Fact]
    public void Target_campaigns_at_once_and_over_leases()
    {
        var member = new CoreMember();
        member.Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0));
        member.Receive(new PeerMessage.TimeoutNow(Second, Me, 1));
        Assert.Equal((RaftRole.Candidate, 2), (member.State.Role, member.State.Term));
        Assert.All(member.Flush().Sent<PeerMessage.RequestVote>(), m => Assert.True(m.Transfer));
    }

    private static bool HandsOverToHealthyFollowers(CoreMember member) => Enumerable.Range(0, 30).Any(_ =>
    {
        var report = new FollowerReport(CanLead: true, Unreached: 0, TimeSpan.Zero, Priority: 0);
        foreach (var from in new[] { Second, Third })
        {
            member.Receive(new PeerMessage.HeartbeatReply(from, Me, member.State.Term, 0, 0, 0, report));
        }

        return member.After(100).Do(RaftCore.HeartbeatTimeout).Sent<PeerMessage.TimeoutNow>().Any();
    });

    private static void Beat(CoreMember member)
    {
        member.Receive(new PeerMessage.HeartbeatReply(Second, Me, member.State.Term, 0, 0, 0));
        member.After(100).Do(RaftCore.HeartbeatTimeout);
    }
}
