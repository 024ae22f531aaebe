using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class PeerMessageCheckSpec
{
    [Theory]
    [InlineData(-1, false)]
    [InlineData(0, true)]
    [InlineData(long.MaxValue / 2, true)]
    [InlineData((long.MaxValue / 2) + 1, false)]
    public void Number_in_any_field_is_valid_only_within_its_range(long n, bool isValid)
    {
        PeerMessage[] messages =
        [
            new PeerMessage.EntryCommitted(Second, Me, n, 1), new PeerMessage.EntryCommitted(Second, Me, 1, n),
            new PeerMessage.Probe(Second, Me, n, 1, false), new PeerMessage.Probe(Second, Me, 1, n, false),
            new PeerMessage.RecoveryStatusReply(Second, Me, 1, n, 1, RecoveryStatus.Following) { Details = new(1, []) },
            new PeerMessage.RecoveryStatusReply(Second, Me, 1, 1, n, RecoveryStatus.Following) { Details = new(1, []) },
            new PeerMessage.ReadIndexReply(Second, Me, 1, n),
            new PeerMessage.RequestPreVote(Second, Me, 1, n, 1), new PeerMessage.RequestPreVote(Second, Me, 1, 1, n),
            new PeerMessage.RequestVote(Second, Me, 1, n, 1, false),
            new PeerMessage.RequestVote(Second, Me, 1, 1, n, false),
            Append(1, n, 1, 1), Append(long.MaxValue / 2, 1, n, 1), Append(1, 1, 1, n),
            new PeerMessage.AppendReply(Second, Me, 1, false, n, 1, 1),
            new PeerMessage.AppendReply(Second, Me, 1, false, 1, n, 1),
            new PeerMessage.AppendReply(Second, Me, 1, false, 1, 1, n),
            new PeerMessage.Heartbeat(Second, Me, 1, n, 1, 0), new PeerMessage.Heartbeat(Second, Me, 1, 1, n, 0),
            new PeerMessage.HeartbeatReply(Second, Me, 1, n, 1, 0),
            new PeerMessage.HeartbeatReply(Second, Me, 1, 1, n, 0),
            new PeerMessage.CommitNotice(Second, Me, 1, n),
            new PeerMessage.InstallSnapshotReply(Second, Me, 1, true, n),
        ];
        Assert.All(messages, message => Assert.Equal(isValid, PeerMessageCheck.FaultOf(Me, message) is null));
    }

    [Fact]
    public void Message_with_a_missing_or_contradictory_part_is_a_fault()
    {
        PeerMessage[] messages =
        [
            new PeerMessage.TimeoutNow(Me, Me, 1), new PeerMessage.TimeoutNow(MemberId.None, Me, 1),
            new PeerMessage.TimeoutNow(Second, Me, 0), new PeerMessage.TimeoutNow(Second, Me, long.MaxValue),
            new PeerMessage.ForwardProposals(Second, Me, 1, 1, 1, []),
            new PeerMessage.ForwardConfigurationChange(Second, Me, 1, 1, 1, default),
            new PeerMessage.ForwardedProposalsRefused(Second, Me, ProposalRefusal.NoLeader, 1, 1, []),
            Append(1, 0, 0, 0) with { Entries = default }, Append(1, 1, 2, 0),
            Append(1, 0, 0, 0, Entry(1, 0)), Append(1, 0, 0, 0, Entry(1, 2)),
            Append(2, 0, 0, 0, Entry(1, 2), Entry(2, 1)),
            new PeerMessage.InstallSnapshot(Second, Me, 1, Manifest(0, 1)),
            new PeerMessage.InstallSnapshot(Second, Me, 1, Manifest(long.MaxValue, 1)),
            new PeerMessage.InstallSnapshot(Second, Me, 1, Manifest(1, 0)),
            new PeerMessage.InstallSnapshot(Second, Me, 1, Manifest(1, 2)),
        ];
        Assert.All(messages, static message => Assert.NotNull(PeerMessageCheck.FaultOf(Me, message)));
    }
}
