using ActorEtcd.Raft;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class ReadIndexSpec
{
    private static readonly MemberId Me = CoreMember.Me;
    private static readonly MemberId Second = CoreMember.Second;
    private static readonly MemberId Third = CoreMember.Third;

    [Fact]
    public void Leader_responds_after_a_quorum_confirmed_a_round_begun_after_the_read()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        var heartbeats = member.Sent<PeerMessage.Heartbeat>().ToArray();
        Assert.Equal(2, heartbeats.Length);
        member.Receive(Reply(member, Second, heartbeats[0].ReadRound - 1));
        Assert.Empty(member.Effects.OfType<RaftEffect.CompleteRead>());
        member.Receive(Reply(member, Second, heartbeats[0].ReadRound));
        Assert.Equal(
            new RaftEffect.CompleteRead(11, member.State.Log.CommitIndex),
            Assert.Single(member.Effects.OfType<RaftEffect.CompleteRead>()));
    }

    [Fact]
    public void Reads_that_come_during_a_round_share_the_next_one()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        var round = member.Sent<PeerMessage.Heartbeat>().First().ReadRound;
        member.Do((s, fx) => RaftCore.ReadIndex(s, 12, fx));
        Assert.Empty(member.Sent<PeerMessage.Heartbeat>());
        member.Do((s, fx) => RaftCore.ReadIndex(s, 13, fx));
        member.Receive(Reply(member, Second, round));
        Assert.Equal(11, Assert.Single(member.Effects.OfType<RaftEffect.CompleteRead>()).Context);
        var next = member.Sent<PeerMessage.Heartbeat>().First().ReadRound;
        member.Receive(Reply(member, Third, next));
        Assert.Equal([12, 13], member.Effects.OfType<RaftEffect.CompleteRead>().Select(a => a.Context));
    }

    [Fact]
    public void Only_the_member_that_responds_soonest_is_asked_and_the_others_when_it_does_not()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        var sentAt = member.State.Now.Ticks;
        member.After(1).Receive(Reply(member, Second, 1) with { SentAtTicks = sentAt });
        member.After(1).Receive(Reply(member, Third, 1) with { SentAtTicks = sentAt });

        member.Do((s, fx) => RaftCore.ReadIndex(s, 12, fx));
        Assert.Equal(Second, member.SentOne<PeerMessage.Heartbeat>().To);
        Assert.Contains(RaftEffect.AwaitRound.Instance, member.Effects);
        member.After(5).Do(RaftCore.RoundTimeout);
        Assert.Equal([RaftEffect.AwaitRound.Instance], member.Effects);
        member.After(5).Do(RaftCore.RoundTimeout);
        Assert.Equal(Third, member.SentOne<PeerMessage.Heartbeat>().To);
        member.Receive(Reply(member, Third, 2) with { SentAtTicks = member.State.Now.Ticks });
        Assert.Equal(12, Assert.Single(member.Effects.OfType<RaftEffect.CompleteRead>()).Context);

        member.Do((s, fx) => RaftCore.ReadIndex(s, 13, fx));
        Assert.Equal(Third, member.SentOne<PeerMessage.Heartbeat>().To);
    }

    [Fact]
    public void Member_that_was_silent_for_two_heartbeats_is_not_relied_on()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        member.Receive(Reply(member, Second, 1));
        member.After(200).Do((s, fx) => RaftCore.ReadIndex(s, 12, fx));
        Assert.Equal([Second, Third], member.Sent<PeerMessage.Heartbeat>().Select(static m => m.To));
    }

    [Fact]
    public void Read_waits_until_the_leader_has_committed_in_its_term()
    {
        var member = new CoreMember().Lead();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        Assert.Empty(member.Sent<PeerMessage.Heartbeat>());
        member.Flush().Accept(Second, member.State.Log.LastIndex);
        var round = member.Sent<PeerMessage.Heartbeat>().First().ReadRound;
        member.Receive(Reply(member, Second, round));
        Assert.Equal(1, Assert.Single(member.Effects.OfType<RaftEffect.CompleteRead>()).Index);
    }

    [Fact]
    public void Sole_voter_responds_at_once()
    {
        var member = new CoreMember(voters: 1).Flush().Flush();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        Assert.Equal(1, Assert.Single(member.Effects.OfType<RaftEffect.CompleteRead>()).Index);
    }

    [Fact]
    public void Leader_that_steps_down_refuses_its_reads_and_those_of_followers()
    {
        var member = new CoreMember().LeadOpenly();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        member.Receive(new PeerMessage.RequestReadIndex(Third, Me, 99));
        member.Receive(new PeerMessage.Heartbeat(Second, Me, member.State.Term + 1, 0, 0, 0));
        Assert.Equal(11, Assert.Single(member.Effects.OfType<RaftEffect.RefuseRead>()).Context);
        Assert.Equal(99, member.SentOne<PeerMessage.ReadIndexDenied>().Context);
    }

    [Fact]
    public void Follower_asks_the_leader_and_uses_a_response_once()
    {
        var member = Follower();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        Assert.Equal(11, member.SentOne<PeerMessage.RequestReadIndex>().Context);
        var reply = new PeerMessage.ReadIndexReply(Second, Me, 11, 42);
        member.Receive(reply);
        Assert.Equal(42, Assert.Single(member.Effects.OfType<RaftEffect.CompleteRead>()).Index);
        member.Receive(reply);
        Assert.Empty(member.Effects.OfType<RaftEffect.CompleteRead>());
    }

    [Fact]
    public void Response_that_comes_after_a_change_of_leader_is_not_used()
    {
        var member = Follower();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        member.Receive(new PeerMessage.Heartbeat(Third, Me, 2, 0, 0, 0));
        Assert.Equal(ReadRefusal.LeadershipLost, Assert.Single(member.Effects.OfType<RaftEffect.RefuseRead>()).Reason);
        member.Receive(new PeerMessage.ReadIndexReply(Second, Me, 11, 42));
        Assert.Empty(member.Effects.OfType<RaftEffect.CompleteRead>());
    }

    [Fact]
    public void Read_whose_response_is_lost_is_refused_after_an_election_timeout()
    {
        var member = Follower();
        member.Do((s, fx) => RaftCore.ReadIndex(s, 11, fx));
        member.After(990).Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0));
        member.After(20).Do(RaftCore.ElectionTimeout);
        Assert.Equal(ReadRefusal.TimedOut, Assert.Single(member.Effects.OfType<RaftEffect.RefuseRead>()).Reason);
    }

    [Fact]
    public void Contexts_of_two_runs_do_not_meet()
    {
        var first = new CoreMember(adjust: s => s with { RandomSeed = 1 });
        var second = new CoreMember(adjust: s => s with { RandomSeed = 2 });
        Assert.NotEqual(first.State.TakeContext(), second.State.TakeContext());
    }

    [Fact]
    public void Commit_during_a_round_neither_confirms_it_nor_starts_another()
    {
        var leader = Read(Read(new CoreMember().LeadOpenly().Propose("a").Flush(), 11), 12).Accept(Second, 2);
        Assert.Empty(leader.Effects.OfType<RaftEffect.CompleteRead>());
        Assert.Empty(leader.Sent<PeerMessage.Heartbeat>());
    }

    [Fact]
    public void Membership_change_before_the_first_commit_of_the_term_starts_no_round()
        => Assert.Empty(Read(new CoreMember().Lead(), 11).WithLearner().Sent<PeerMessage.Heartbeat>());

    [Fact]
    public void Sole_voter_answers_a_member_that_it_does_not_list()
    {
        var leader = new CoreMember(voters: 1).Flush().Flush();
        leader.Receive(new PeerMessage.RequestReadIndex(Second, Me, 11, ConfirmedTerm: 1));
        Assert.Equal(1, leader.SentOne<PeerMessage.ReadIndexReply>().Index);
    }

    [Fact]
    public void Read_without_a_leader_is_refused_once()
    {
        var refusal = new RaftEffect.RefuseRead(11, ReadRefusal.NoLeader);
        Assert.Equal([refusal], Read(new CoreMember(), 11).Effects);
        var denial = Follower().Receive(new PeerMessage.RequestReadIndex(Third, Me, 11)).SentOne<PeerMessage>();
        var member = Read(Follower(), 11);
        Assert.Equal([refusal], member.Receive(denial with { From = Second, To = Me }).Effects);
        Assert.DoesNotContain(refusal, member.Receive(denial with { From = Second, To = Me }).Effects);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Read_beyond_the_limit_is_refused(bool leads)
    {
        var member = new CoreMember(adjust: static settings => settings with { PendingReadsMax = 1 });
        Read(leads ? member.Lead() : member.Receive(CoreMember.Append(1, 0, 0, commit: 0)), 11);
        Assert.Equal([new RaftEffect.RefuseRead(12, ReadRefusal.Overloaded)], Read(member, 12).Effects);
    }

    [Fact]
    public void Forwarded_read_completes_once_and_only_when_its_index_is_known_and_committed()
    {
        var entries = Enumerable.Range(1, 4).Select(static index => CoreMember.Entry(index, 1));
        var member = Read(Read(Follower().Receive(CoreMember.Append(1, 0, 0, 0, [.. entries])), 11), 12);
        long[] CompletedBy(PeerMessage message)
            => [.. member.Receive(message).Effects.OfType<RaftEffect.CompleteRead>().Select(read => read.Context)];

        Assert.Empty(CompletedBy(new PeerMessage.ReadIndexReply(Second, Me, 11, 2, IsUncommitted: true)));
        Assert.Empty(CompletedBy(new PeerMessage.CommitNotice(Second, Me, 1, 1)));
        Assert.Equal([11], CompletedBy(new PeerMessage.CommitNotice(Second, Me, 1, 2)));
        Assert.Empty(CompletedBy(new PeerMessage.CommitNotice(Second, Me, 1, 3)));
        Assert.Equal([12], CompletedBy(new PeerMessage.ReadIndexReply(Second, Me, 12, 3, IsUncommitted: true)));
    }

    [Fact]
    public void Only_the_overdue_read_is_refused_and_only_once()
    {
        var member = Read(Read(Follower(), 11).After(990), 12).Receive(CoreMember.Append(1, 0, 0, commit: 0));
        member.After(20).Do(RaftCore.ElectionTimeout);
        Assert.Equal(11, Assert.Single(member.Effects.OfType<RaftEffect.RefuseRead>()).Context);
        Assert.Empty(member.Do(RaftCore.ElectionTimeout).Effects.OfType<RaftEffect.RefuseRead>());
    }

    private static CoreMember Read(CoreMember member, long context)
        => member.Do((s, fx) => RaftCore.ReadIndex(s, context, fx));

    private static CoreMember Follower()
    {
        var member = new CoreMember();
        return member.Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0));
    }

    private static PeerMessage.HeartbeatReply Reply(CoreMember member, MemberId from, long round) =>
        new(from, Me, member.State.Term, 0, round, 0);
}
