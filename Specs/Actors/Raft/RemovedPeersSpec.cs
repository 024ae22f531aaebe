using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Member 2 was removed, and this member is in term 3.</summary>
public sealed class RemovedPeersSpec
{
    private readonly CoreMember _member = new(recovered: LogRecovered.Nothing with { Term = 3 });

    [Fact]
    public void Response_or_transfer_of_a_removed_member_counts_without_its_stamp()
    {
        var launch = new Incarnation(DirectoryId: 2, 0, 1, 0);
        PeerMessage[] messages =
        [
            new PeerMessage.ForwardedProposalsRefused(Second, Me, ProposalRefusal.NoLeader, 1, 1, []),
            new PeerMessage.ReadIndexDenied(Second, Me, 1, ReadRefusal.LeadershipLost),
            new PeerMessage.EntryCommitted(Second, Me, 1, 2),
            new PeerMessage.TimeoutNow(Second, Me, 3),
        ];
        List<RaftEffect> effects = [];

        Assert.All(messages, message => Assert.Equal(
            message, RemovedPeers.Admit(_member.State, message with { Stamp = new(launch, launch) }, effects)));
        Assert.Empty(effects);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void Transfer_of_a_removed_member_in_another_term_is_dropped(long term)
        => AssertDropped(new PeerMessage.TimeoutNow(Second, Me, term));

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public void Heartbeat_of_a_removed_member_is_dropped(long term)
        => AssertDropped(new PeerMessage.Heartbeat(Second, Me, term, 0, 0, 0));

    [Fact]
    public void Transfer_of_a_removed_member_in_the_current_term_starts_a_campaign()
    {
        Receive(new PeerMessage.TimeoutNow(Second, Me, 3));

        Assert.Equal((RaftRole.Candidate, 4L), (_member.State.Role, _member.State.Term));
    }

    private void Receive(PeerMessage message) => _member.Do((s, fx) => RaftCore.ReceiveFromRemoved(s, message, fx));

    private void AssertDropped(PeerMessage message)
    {
        Receive(message);

        Assert.Equal(new RaftEffect.RemovedPeerIgnored(Second), Assert.Single(_member.Effects));
        Assert.Equal((MemberId.None, 3L), (_member.State.Leader, _member.State.Term));
    }
}
