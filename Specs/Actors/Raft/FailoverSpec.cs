using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>The core's rules for a leader that is reported down, and for the proposals that were in flight.</summary>
public sealed class FailoverSpec
{
    private static readonly MemberId Me = CoreMember.Me;
    private static readonly MemberId Second = CoreMember.Second;
    private static readonly MemberId Third = CoreMember.Third;

    [Fact]
    public void First_follower_when_the_leader_is_down_starts_a_pre_vote_at_once_and_repeats_it()
    {
        var member = Down(Following());
        Assert.Equal((RaftRole.PreCandidate, 1), (member.State.Role, member.State.Term));
        Assert.Equal(2, member.Sent<PeerMessage.RequestPreVote>().Count());

        Assert.NotEmpty(member.After(20).Do(RaftCore.ElectionTimeout).Sent<PeerMessage.RequestPreVote>());
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Report_without_pre_vote_or_check_quorum_is_ignored(bool preVote, bool checkQuorum)
    {
        var member = Down(Following(settings => settings with { PreVote = preVote, CheckQuorum = checkQuorum }));
        Assert.Equal((RaftRole.Follower, Second), (member.State.Role, member.State.Leader));
    }

    [Fact]
    public void Follower_whose_leader_is_removed_waits_briefly_for_the_transfer()
    {
        var member = Following()
            .Do(static (s, fx) => RaftCore.ConfigurationApplied(s, RaftConfiguration.OfVoters(Me, Third), fx));

        Assert.Empty(member.After(199).Do(RaftCore.ElectionTimeout).Sent<PeerMessage.RequestPreVote>());
        Assert.Single(member.After(1).Do(RaftCore.ElectionTimeout).Sent<PeerMessage.RequestPreVote>());
    }

    [Fact]
    public void Report_about_a_follower_is_ignored()
        => Assert.Equal(Second, Following().Do((s, fx) => RaftCore.PeerDown(s, Third, fx)).State.Leader);

    [Fact]
    public void Leader_that_is_heard_again_gets_a_full_election_timeout()
    {
        var member = Down(Following()).Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0));
        member.After(999).Do(RaftCore.ElectionTimeout);
        Assert.Equal((RaftRole.Follower, Second), (member.State.Role, member.State.Leader));
    }

    [Fact]
    public void Pre_candidate_yields_to_a_longer_log_but_not_to_a_higher_id()
    {
        var member = Down(Following()).Receive(new PeerMessage.RequestPreVote(Third, Me, 2, 0, 0));
        Assert.Empty(member.Sent<PeerMessage.PreVoteReply>());
        Assert.Equal(RaftRole.PreCandidate, member.State.Role);

        Assert.True(member.Receive(new PeerMessage.RequestPreVote(Third, Me, 2, 1, 1)).SentOne<PeerMessage.PreVoteReply>().Granted);
        Assert.Equal(RaftRole.Follower, member.State.Role);
    }

    [Fact]
    public void Proposal_forwarded_for_an_earlier_term_is_not_appended()
    {
        var leader = Following().LeadOpenly();
        var last = leader.State.Log.LastIndex;
        leader.Receive(new PeerMessage.ForwardProposals(Third, Me, leader.State.Term - 1, Origin: 9, Sequence: 1, [new byte[1]]));
        leader.Receive(new PeerMessage.ForwardConfigurationChange(Third, Me, leader.State.Term - 1, Origin: 9, Sequence: 2, new byte[1]));
        Assert.Equal(last, leader.State.Log.LastIndex);
    }

    [Fact]
    public void Forwarded_proposal_of_an_ended_term_is_not_retried_again_for_a_late_refusal()
    {
        var member = new CoreMember().Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0));
        var forward = member.Propose("a").SentOne<PeerMessage.ForwardProposals>();

        member.Receive(new PeerMessage.Heartbeat(Third, Me, 2, 0, 0, 0));
        Assert.Equal(new RaftEffect.EndTerm(1), Assert.Single(member.Effects.OfType<RaftEffect.EndTerm>()));

        member.Receive(new PeerMessage.ForwardedProposalsRefused(Second, Me, ProposalRefusal.NoLeader, forward.Origin, forward.Sequence, forward.Payloads));
        Assert.Empty(member.Effects.OfType<RaftEffect.RefuseProposals>());
    }

    [Fact]
    public void Second_follower_when_the_leader_is_down_lets_the_first_go_ahead()
    {
        var member = new CoreMember(adjust: static settings => settings with { Id = Third });
        member.Receive(new PeerMessage.Heartbeat(Second, Third, 1, 0, 0, 0)).Flush();
        Assert.Empty(Down(member).Sent<PeerMessage.RequestPreVote>());
        Assert.NotEmpty(member.After(10).Do(RaftCore.ElectionTimeout).Sent<PeerMessage.RequestPreVote>());
    }

    [Fact]
    public void Overloaded_leader_appends_reserved_proposals_up_to_twice_its_limit()
    {
        var leader = new CoreMember(adjust: static settings => settings with { UncommittedBytesMax = 1000 }).LeadOpenly().Propose(new string('x', 1100));
        bool IsAppended(long sequence, bool isReserved) => !leader
            .Receive(new PeerMessage.ForwardProposals(Third, Me, leader.State.Term, Origin: 9, sequence, [new byte[1000]], isReserved))
            .Sent<PeerMessage.ForwardedProposalsRefused>().Any();

        Assert.False(IsAppended(1, isReserved: false));
        Assert.True(IsAppended(2, isReserved: true));
        Assert.False(IsAppended(3, isReserved: true));
    }

    private static CoreMember Down(CoreMember member) => member.Do((s, fx) => RaftCore.PeerDown(s, Second, fx));

    private static CoreMember Following(Func<RaftSettings, RaftSettings>? adjust = null)
        => new CoreMember(adjust: adjust).Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0)).Flush();
}
