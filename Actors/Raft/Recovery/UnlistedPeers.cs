namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// A sender that is missing from this member's configuration is normally a newer member, and is believed: a member that lags must follow
/// it, and one that was rolled back must learn of that from it. These are the cases in which it can only belong to another history,
/// such as one that was given up by putting back copies, by a restore or by <c>--force-new-cluster</c>.
/// </summary>
internal static class UnlistedPeers
{
    /// <summary>Notes when this launch has committed all that a leader of several voters had, and so every addition of a member.</summary>
    public static void Track(RaftState s)
    {
        var hasLeaderOfSeveral = s.Configuration.Voters.Length > 1 && !s.Leader.IsNone;
        if (s.Incarnations is { HasCurrentMembers: false } known && hasLeaderOfSeveral && s.Recovery is null)
        {
            // A leader that was elected after its report has the additions before the first entry of its term.
            var hasCommittedInTerm = s.Log.Matches(s.Log.CommitIndex, s.Term);
            var hasReachedReport = known.ReportedLastIndex.TryGetValue(s.Leader, out var last)
                && s.Log.CommitIndex >= last;
            known.HasCurrentMembers = hasCommittedInTerm && (s.Leading is not null || hasReachedReport);
        }
    }

    /// <summary>The sender is unlisted although this member is the sole voter, and so knows every member.</summary>
    public static bool IsForeign(RaftState s)
    {
        // A first member that started empty passes through its old member list while it catches up, and is the sole
        // voter in it. If it trusted that list, it would take its real peers for members of another history.
        var mayBeCatchingUp = s.Recovery is not null || (s.StartedEmpty && s.Leading is null);
        return !mayBeCatchingUp
            && Membership.PendingIndex(s) <= s.Log.CommitIndex
            && (Membership.PendingVoters(s) ?? s.Configuration).IsSoleVoter(s.Id);
    }
}
