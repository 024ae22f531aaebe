using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Responses and timers that arrive after the state that they belong to has passed.</summary>
public sealed class LateInputSpec
{
    [Fact]
    public void Pre_vote_granted_for_the_current_term_does_not_count_for_the_next()
    {
        var member = PreCandidateInTermOne().Receive(new PeerMessage.PreVoteReply(Third, Me, 1, Granted: true));
        Assert.IsType<RaftEffect.Ignore>(Assert.Single(member.Effects));
        Assert.Equal((RaftRole.PreCandidate, 1), (member.State.Role, member.State.Term));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Pre_vote_is_granted_only_for_a_term_that_has_not_begun(long term, bool isGranted)
    {
        var member = PreCandidateInTermOne().Receive(new PeerMessage.RequestPreVote(Third, Me, term, 0, 0));
        Assert.Equal(isGranted, member.SentOne<PeerMessage.PreVoteReply>().Granted);
    }

    [Fact]
    public void Timers_of_a_leader_that_has_stepped_down_do_nothing()
    {
        var member = new CoreMember().LeadOpenly().Receive(new PeerMessage.Heartbeat(Second, Me, 9, 0, 0, 0));
        RaftCore.HeartbeatLate(member.State);
        Assert.Empty(member.Do(RaftCore.HeartbeatTimeout).Effects);
        Assert.Empty(member.Do(RaftCore.RoundTimeout).Effects);
        Assert.Empty(member.Do(RaftCore.Flush).Effects);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public void Response_to_an_earlier_or_unsent_read_round_leaves_the_acknowledged_one(int distance)
    {
        var member = new CoreMember().LeadOpenly().Do(static (s, fx) => RaftCore.ReadIndex(s, s.TakeContext(), fx));
        var leading = member.State.Leading!;
        var response = new PeerMessage.HeartbeatReply(Second, Me, member.State.Term, 0, leading.Reads.Current, 0);
        member.Receive(response).Receive(response with { ReadRound = response.ReadRound + distance });
        Assert.Equal(response.ReadRound, leading.Find(Second)!.AcknowledgedRound);
    }

    [Fact]
    public void Vote_that_arrives_after_a_commit_slows_no_later_election()
    {
        var member = new CoreMember().LeadOpenly();
        member.After(900).Receive(new PeerMessage.VoteReply(Third, Me, member.State.Term, Granted: true));
        Assert.Equal(1, member.State.Backoff.Factor);
    }

    private static CoreMember PreCandidateInTermOne()
        => new CoreMember().Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0)).Flush().TimeOut();
}
