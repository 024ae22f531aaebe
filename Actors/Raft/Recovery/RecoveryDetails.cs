using System.Collections.Immutable;

namespace ActorEtcd.Raft.Recovery;

/// <summary>The part of a <see cref="PeerMessage.RecoveryStatusReply"/> that releases before 0.3.0 neither send nor read.</summary>
/// <param name="LastTerm">The term of the sender's last entry.</param>
/// <param name="NextVoters">The voters after a membership change that is in the sender's log but not applied; otherwise empty.</param>
/// <param name="InformedPeers">The peers that have seen the sender run with newer data than it has.</param>
internal sealed record RecoveryDetails(long LastTerm, ImmutableArray<MemberId> NextVoters, ImmutableArray<MemberId> InformedPeers)
{
    public static RecoveryDetails Of(RaftState s) => new(
        s.Log.LastTerm,
        s.Recovery is null && Membership.PendingVoters(s) is { } pending ? pending.Voters : [],
        [.. Stamps.InformedPeersOf(s).Order()])
    {
        BeganEmpty = s.Recovery is not null && s.Incarnations is { Table.Own.Starts: 0 },
    };

    /// <summary>The sender is recovering, and has only the entries that it has received since it lost its whole log.</summary>
    public bool BeganEmpty { get; init; }

    /// <summary>Whether the sender's log is a state that it once had, with more than the entries that every founding member starts with.</summary>
    public bool IsCopy => !BeganEmpty && LastTerm > RaftLog.BootstrapTerm;

    public bool Equals(RecoveryDetails? other) => other is not null
        && (LastTerm, BeganEmpty) == (other.LastTerm, other.BeganEmpty)
        && NextVoters.SequenceEqual(other.NextVoters)
        && InformedPeers.SequenceEqual(other.InformedPeers);

    public override int GetHashCode() => HashCode.Combine(LastTerm, NextVoters.Length, InformedPeers.Length);
}
