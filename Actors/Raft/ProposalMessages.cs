using System.Collections.Immutable;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// Request batcher to Raft: append these commands. Success shows when they are applied. The response <see cref="ProposalsRefused"/>
/// means that they were certainly not appended. <paramref name="Number"/> increases with each proposal of either kind.
/// </summary>
internal sealed record Propose(ImmutableArray<ReadOnlyMemory<byte>> Payloads, long Number = 0, bool IsReserved = false) : INodeMessage;

/// <summary>
/// Request batcher to Raft: like <see cref="Propose"/>, for an encoded <see cref="ConfigurationChange"/>.
/// </summary>
internal sealed record ProposeConfigurationChange(ReadOnlyMemory<byte> Change, long Number = 0) : INodeMessage;

/// <summary>
/// Raft to request batcher: the proposals since the previous such message, up to <paramref name="LastProposal"/>, were made in a term
/// that is now over. They can be in the log only with that term and no refusal of them will follow.
/// Terms never decrease along the log, so one that has not been applied before an entry of a later term will never be.
/// </summary>
internal sealed record TermEnded(long Term, long LastProposal) : INodeMessage;

/// <summary>These proposals were not appended; proposing them again cannot apply them twice.</summary>
internal sealed record ProposalsRefused(ImmutableArray<ReadOnlyMemory<byte>> Payloads, ProposalRefusal Reason) : INodeMessage
{
    /// <summary>What the requests fail with; none if they are proposed again.</summary>
    public EtcdError Error => Reason switch
    {
        ProposalRefusal.LearnerNotReady => EtcdError.LearnerNotReady,
        ProposalRefusal.VotersChanged or ProposalRefusal.Alone => EtcdError.Unhealthy,
        _ => EtcdError.None,
    };
}

/// <summary>Transport to Raft: no connection took these forwarded proposals, so they count as refused.</summary>
internal sealed record ForwardNotSent(PeerMessage.ForwardedProposalsRefused Refusal) : INodeMessage;

/// <summary>Why proposals were not appended; the numbers travel between members.</summary>
internal enum ProposalRefusal
{
    NoLeader = 0,
    LeadershipTransfer = 1,

    /// <summary>The leader or a quorum has no room. The request batcher tries again for a while.</summary>
    Overloaded = 2,

    /// <summary>Another configuration change is under way.</summary>
    ConfigurationChangePending = 3,

    /// <summary>The learner to be promoted lags too far behind the leader.</summary>
    LearnerNotReady = 4,

    /// <summary>See <see cref="ConfigurationChange.CheckedVoters"/>. Only a release that sets those gets this response.</summary>
    VotersChanged = 5,

    /// <summary>The change needs both members of a pair, and the leader continues alone.</summary>
    Alone = 6,
}
