using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>How many milliseconds of silence a follower tolerates.</summary>
public sealed class SilenceMonitorSpec
{
    private static readonly PeerMessage.Heartbeat Beat = new(Second, Me, 1, 0, 0, 0);

    [Theory]
    [InlineData(600, 500)]
    [InlineData(1000, 500)]
    [InlineData(5000, 1500)]
    public void Margin_for_a_punctual_leader_grows_with_the_election_timeout(int timeout, int margin)
    {
        var member = new CoreMember(adjust: s => s with { ElectionTimeout = TimeSpan.FromMilliseconds(timeout) });
        Assert.InRange(Patience(Hear(member, seconds: 30)), margin, margin + 5);
    }

    [Fact]
    public void Margin_after_a_late_heartbeat_is_wider()
        => Assert.InRange(Patience(Wait(Hear(new CoreMember()), 150).Receive(Beat)), 695, 705);

    [Theory]
    [InlineData(1, 3, true)]
    [InlineData(10, 2, true)]
    [InlineData(10, 3, false)]
    public void Leader_that_is_new_or_not_safely_replaced_gets_the_whole_timeout(int seconds, int voters, bool preVote)
    {
        var member = new CoreMember(voters, adjust: s => s with { PreVote = preVote });
        Assert.InRange(Patience(Hear(member, seconds)), 1000, 2000);
    }

    [Theory]
    [InlineData(1, 60, 1000, 2000)]
    [InlineData(2, 60, 1000, 2000)]
    [InlineData(1, 3600, 500, 550)]
    public void False_suspicion_restores_the_election_timeout_for_a_while(int term, int seconds, int low, int high)
    {
        var member = Wait(Hear(new CoreMember()), 550).Receive(Beat with { From = LeaderOf(term), Term = term });
        Assert.InRange(Patience(Hear(member.Receive(Beat), seconds, term)), low, high);
    }

    [Fact]
    public void Member_that_was_paused_suspects_nobody()
    {
        for (var pause = 200; pause < 900; pause += 10)
        {
            var member = Hear(new CoreMember()).After(pause);
            Assert.Equal(Second, Wait(member, 40).State.Leader);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Member_whose_suspected_leader_returns_votes_only_if_it_granted_the_pre_vote(bool isPreVoteFirst)
    {
        var member = Wait(Hear(new CoreMember()), 600);
        var preVote = new PeerMessage.RequestPreVote(Third, Me, 2, 1, 1);
        member.Receive(isPreVoteFirst ? preVote : Beat).Receive(isPreVoteFirst ? Beat : preVote);
        Assert.Equal(Second, member.State.Leader);

        member.Receive(new PeerMessage.RequestVote(Third, Me, 2, 1, 1, Transfer: false));

        Assert.Equal(isPreVoteFirst ? Third : MemberId.None, member.State.Vote);
    }

    private static MemberId LeaderOf(int term) => term == 1 ? Second : Third;

    private static CoreMember Hear(CoreMember member, int seconds = 10, int term = 1)
    {
        var beat = Beat with { From = LeaderOf(term), Term = term };
        member.Receive(beat).Flush();
        for (var count = 0; count < seconds * 10; count++)
        {
            Wait(member, 100).Receive(beat);
        }

        return member;
    }

    private static CoreMember Wait(CoreMember member, int milliseconds)
    {
        for (var passed = 0; passed < milliseconds; passed++)
        {
            if (member.After(1).State.Now >= member.State.ElectionTimerAt)
            {
                member.Do(RaftCore.ElectionTimeout);
            }
        }

        return member;
    }

    private static int Patience(CoreMember member)
        => Enumerable.Range(1, 10_000).First(_ => Wait(member, 1).State.Leader.IsNone);
}
