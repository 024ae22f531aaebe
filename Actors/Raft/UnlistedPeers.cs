namespace ActorEtcd.Raft;

/// <summary>
/// A sender that is missing from this member's configuration is normally a newer member, and is believed: a member that lags must follow
/// it, and one that was rolled back must learn of that from it. These are the cases in which it can only belong to another history,
/// such as one that was given up by putting back copies, by a restore or by <c>--force-new-cluster</c>.
/// </summary>
internal static class UnlistedPeers
{
    /// <summary>Stored in place of a dismissed peer's incarnation, so that the decision survives a restart. It is never sent.</summary>
    public static readonly Incarnation Dismissed = new(DirectoryId: 0, Recoveries: uint.MaxValue, Starts: 0, Nonce: 0);

    /// <summary>Notes when this run has committed all that a leader of several voters had, and so every addition of a member.</summary>
    public static void Track(RaftState s)
    {
        if (s.Incarnations is { HasCurrentMembers: false } known && s.Configuration.Voters.Length > 1 && s.Recovery is null && !s.Leader.IsNone)
        {
            // A leader that was elected after its report has the additions before the first entry of its term.
            known.HasCurrentMembers = s.Log.Matches(s.Log.CommitIndex, s.Term)
                && (s.Leading is not null || (known.ReportedLastIndex.TryGetValue(s.Leader, out var last) && s.Log.CommitIndex >= last));
        }
    }

    /// <summary>Dismisses a peer that has seen this member in another history, if the cluster is known to have no such member.</summary>
    public static bool TryDismiss(RaftState s, IncarnationState known, MemberId peer, List<RaftEffect> fx)
    {
        if (s.Configuration.Contains(peer) || !(known.HasCurrentMembers || s.Settings.IsForced))
        {
            return false;
        }

        Dismiss(known, peer, fx);
        return true;
    }

    public static void Dismiss(IncarnationState known, MemberId peer, List<RaftEffect> fx)
    {
        known.SeenBy.Remove(peer);
        known.Update(known.Table with { Peers = known.Table.Peers.SetItem(peer, Dismissed) }, fx);
        fx.Add(new RaftEffect.UnlistedPeerIgnored(peer));
    }

    /// <summary>A dismissal lapses if the peer is listed after all, or if this member turns out to have lost data.</summary>
    public static bool IsDismissed(RaftState s, IncarnationState known, MemberId peer) =>
        known.Table.Peers.GetValueOrDefault(peer) == Dismissed && s.Recovery is null && !s.Configuration.Contains(peer);

    /// <summary>
    /// Whether the message is from a leader although this member is the sole voter, forced or not. No other member can have been elected
    /// in this history, so a second one serves. The actor has dropped the messages of removed members.
    /// </summary>
    public static bool IsForeignLeader(RaftState s, PeerMessage message) => message.From != s.Leader && Terms.IsOfLeader(message) && IsForeign(s, message);

    /// <summary>A sole voter's vote could make a lone leftover member such a leader.</summary>
    public static bool IsForeignCandidate(RaftState s, PeerMessage message) =>
        message is PeerMessage.RequestPreVote or PeerMessage.RequestVote && IsForeign(s, message);

    // A first member that started empty passes through its old member list while it catches up.
    private static bool IsForeign(RaftState s, PeerMessage message) => message.Stamp is not null
        && s is { Incarnations.ConflictWith.IsNone: true, Recovery: null }
        && (!s.StartedEmpty || s.Leading is not null)
        && !s.Configuration.Contains(message.From)
        && Membership.PendingIndex(s) <= s.Log.CommitIndex
        && (Membership.PendingVoters(s) ?? s.Configuration).IsSoleVoter(s.Id);
}
