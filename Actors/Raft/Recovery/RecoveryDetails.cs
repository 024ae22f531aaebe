using System.Collections.Immutable;

namespace ActorEtcd.Raft.Recovery;

/// <summary>What a <see cref="PeerMessage.RecoveryStatusReply"/> says about the end of the sender's log.</summary>
/// <param name="LastTerm">The term of the sender's last entry.</param>
/// <param name="NextVoters">The voters after a membership change that is in the sender's log but not applied; otherwise empty.</param>
internal sealed record RecoveryDetails(long LastTerm, ImmutableArray<MemberId> NextVoters)
{
    public static RecoveryDetails Of(RaftState s) =>
        new(s.Log.LastTerm, s.Recovery is null && Membership.PendingVoters(s) is { } pending ? pending.Voters : []);

    public bool Equals(RecoveryDetails? other) =>
        other is not null && LastTerm == other.LastTerm && NextVoters.SequenceEqual(other.NextVoters);

    public override int GetHashCode() => HashCode.Combine(LastTerm, NextVoters.Length);
}
