using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Specs.Actors.Apply;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Each proposal is appended, forwarded or refused, and its batcher learns when its term has ended.</summary>
public sealed class ProposingSpec
{
    private static readonly ReadOnlyMemory<byte> Addition = AddsVoter(0, 0).Data;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void End_of_a_term_is_reported_only_if_this_member_has_proposed_in_it(bool isChange)
    {
        var member = isChange ? Change(Leader(), Addition) : Leader().Propose("a");
        long term = member.State.Term;

        Assert.Equal([new RaftEffect.EndTerm(term)], EndedBy(term + 1));
        Assert.Empty(EndedBy(term + 2));

        IEnumerable<RaftEffect.EndTerm> EndedBy(long next) => member
            .Receive(new PeerMessage.Heartbeat(Second, Me, next, 0, 0, 0)).Effects.OfType<RaftEffect.EndTerm>();
    }

    [Theory]
    [InlineData(true, 1, false)]
    [InlineData(true, 0, true)]
    [InlineData(false, 1, true)]
    public void Follower_forwards_only_reserved_proposals_of_a_size_for_which_its_leader_had_no_room(
        bool isOverloaded, int refused, bool forwards)
    {
        var reason = isOverloaded ? ProposalRefusal.Overloaded : ProposalRefusal.NoLeader;
        var member = Follower();
        var sent = member.Propose("first").SentOne<PeerMessage.ForwardProposals>();

        member.Receive(new PeerMessage.ForwardedProposalsRefused(
            Second, Me, reason, sent.Origin, sent.Sequence, sent.Payloads[..refused]));

        Assert.Equal(forwards, member.Propose("again").Sent<PeerMessage.ForwardProposals>().Any());
        member.Do((s, fx) => RaftCore.Propose(s, sent.Payloads, fx, isReserved: true));
        member.SentOne<PeerMessage.ForwardProposals>();
    }

    [Fact]
    public void Leader_takes_proposals_up_to_its_limit_of_uncommitted_bytes()
    {
        var member = Leader(static settings => settings with { UncommittedBytesMax = Entry(1, 1).SizeBytes });

        Assert.Null(RefusalOf(member.Propose("a").Propose("b")));
        Assert.Equal(ProposalRefusal.Overloaded, RefusalOf(member.Propose("c")));
    }

    [Fact]
    public void Leader_takes_proposals_up_to_its_limit_of_unapplied_entries()
    {
        var member = Leader(static settings => settings with { UnappliedEntriesMax = 1 });

        Assert.Null(RefusalOf(member.Propose("a").Flush().Accept(Second, 2).Propose("b")));
        Assert.Equal(ProposalRefusal.Overloaded, RefusalOf(member.Flush().Accept(Second, 3).Propose("c")));
    }

    [Fact]
    public void Leader_without_any_room_refuses_changes_and_forwarded_proposals_and_writes_nothing()
    {
        var member = Leader(static settings => settings with { UncommittedBytesMax = 1 }).Propose("a");
        Assert.Equal(ProposalRefusal.Overloaded, RefusalOf(Change(member, Addition)));

        member.Receive(new PeerMessage.ForwardProposals(Second, Me, member.State.Term, 1, 1, [new byte[1]]));

        Assert.Equal(ProposalRefusal.Overloaded, member.SentOne<PeerMessage.ForwardedProposalsRefused>().Reason);
        Assert.Empty(member.Effects.OfType<RaftEffect.WriteEntries>());
    }

    [Fact]
    public void Change_is_refused_without_a_leader_and_during_a_transfer()
    {
        var leaving = Leader().Do(static (s, fx) => RaftCore.TransferLeadership(s, Second, fx));

        Assert.Equal(ProposalRefusal.NoLeader, RefusalOf(Change(new CoreMember(), Addition)));
        Assert.Equal(ProposalRefusal.LeadershipTransfer, RefusalOf(Change(leaving, Addition)));
    }

    [Fact]
    public void Forwarded_change_is_refused_by_a_follower()
    {
        var member = Follower().Receive(new PeerMessage.ForwardConfigurationChange(Third, Me, 2, 1, 1, Addition));

        Assert.Equal(ProposalRefusal.NoLeader, member.SentOne<PeerMessage.ForwardedProposalsRefused>().Reason);
    }

    [Fact]
    public void Forwarded_change_that_was_appended_is_awaited_and_its_duplicate_is_not_refused()
    {
        var member = Leader();
        var forward = new PeerMessage.ForwardConfigurationChange(Third, Me, member.State.Term, 1, 1, Addition);

        Assert.Equal(2, member.Receive(forward).State.Leading!.Find(Third)!.AwaitedIndex);
        Assert.Empty(member.Receive(forward).Sent<PeerMessage.ForwardedProposalsRefused>());
    }

    [Theory]
    [InlineData(true, 9)]
    [InlineData(false, 1)]
    public void Learner_may_be_promoted_at_exactly_nine_tenths_and_removed_at_any_point(bool promotes, long match)
    {
        var kind = promotes ? ConfigurationChangeKind.AddVoter : ConfigurationChangeKind.RemoveMember;
        var member = Leader().WithLearner().Propose([.. Enumerable.Repeat("a", 9)]).Flush().Accept(Fourth, match);

        Assert.Null(RefusalOf(Change(member, ConfigurationChangeCodec.Encode(new(kind, Fourth, Bytes.Empty)))));
    }

    [Fact]
    public void Only_a_command_is_unwrapped()
    {
        byte[] wrapped = ConditionalCommand.Wrap(CommandCodec.Encode(1, AppliedStore.Put("a", "b")), index: 1);

        Assert.Equal(wrapped, Change(Leader(), wrapped).State.Log[2].Data.ToArray());
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public void Only_a_sole_voter_needs_a_new_incarnation_for_a_change(int voters, bool keepsIncarnation)
    {
        var store = new MemoryIncarnationStore(IncarnationTable.New(1)) { Nonce = 77 };
        var member = new CoreMember(voters, adjust: settings => settings with { Incarnations = store });
        member.Do(static (s, fx) => RaftCore.IncarnationsSaved(s, s.Incarnations!.Table, fx));
        _ = voters == 1 ? member.TimeOut().Flush() : member.After(60_000).Lead();
        member.State.Incarnations!.IsRenewed = true;

        member.Do(static (s, fx) => Proposing.AppendConfigurationChange(s, s.Leading!, Addition, fx));

        Assert.Equal(keepsIncarnation, member.State.Incarnations.IsRenewed);
        Assert.Equal(77u, member.State.Log.Terms.Starts[^1].Nonce);
    }

    private static CoreMember Leader(Func<RaftSettings, RaftSettings>? adjust = null)
        => new CoreMember(adjust: adjust).LeadOpenly().Applied(1);

    private static CoreMember Follower() => new CoreMember().Receive(new PeerMessage.Heartbeat(Second, Me, 2, 0, 0, 0));

    private static CoreMember Change(CoreMember member, ReadOnlyMemory<byte> change)
        => member.Do((s, fx) => RaftCore.ProposeConfigurationChange(s, change, fx));

    private static ProposalRefusal? RefusalOf(CoreMember member)
        => member.Effects.OfType<RaftEffect.RefuseProposals>().SingleOrDefault()?.Reason;
}
