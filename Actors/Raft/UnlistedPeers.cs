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

    /// <summary>Dismisses a peer that has seen this member with other data, if the cluster is known to have no such member.</summary>
    public static bool TryDismiss(RaftState s, IncarnationState known, MemberId peer, List<RaftEffect> fx)
    {
        if (s.Configuration.Contains(peer) || !(known.HasCurrentMembers || s.Settings.IsForced))
        {
            return false;
        }

        known.SeenBy.Remove(peer);
        known.Update(known.Table with { Peers = known.Table.Peers.SetItem(peer, Dismissed) }, fx);
        fx.Add(new RaftEffect.UnlistedPeerIgnored(peer));
        return true;
    }

    /// <summary>A dismissal lapses if the peer is listed after all, or if this member turns out to have lost data.</summary>
    public static bool IsDismissed(RaftState s, IncarnationState known, MemberId peer) =>
        known.Table.Peers.GetValueOrDefault(peer) == Dismissed && s.Recovery is null && !s.Configuration.Contains(peer);

    /// <summary>
    /// Whether the message is from a leader although this member's log makes it the sole voter, as after a forced start. No other member
    /// can have been elected in this history, and its checkpoint would replace the writes that were acknowledged here.
    /// </summary>
    public static bool IsForeignLeader(RaftState s, PeerMessage message) => message.From != s.Leader
        && Terms.IsOfLeader(message)
        && message.Stamp is not null
        && s is { Incarnations: not null, Recovery: null, StartedEmpty: false }
        && !s.Configuration.Contains(message.From)
        && Membership.PendingIndex(s) <= s.Log.CommitIndex
        && (Membership.PendingVoters(s) ?? s.Configuration).IsSoleVoter(s.Id);
}
