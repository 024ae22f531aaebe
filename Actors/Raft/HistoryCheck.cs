namespace ActorEtcd.Raft;

/// <summary>
/// Keeps apart two histories of one cluster, which exist once a quorum has served after losing data. Two logs are of different histories if they
/// differ at an index that both have committed, or if different runs have led one term in them. Raft alone would overwrite or mix them.
/// </summary>
internal static class HistoryCheck
{
    /// <summary>Not null between a leader and a follower that has its no-op, which is nearly all traffic. They need no summary.</summary>
    public static (long Term, uint Nonce)? MatchedTerm(RaftState s, PeerMessage message)
    {
        var hasMatched = s.Leading is { } leading
            ? leading.Find(message.To) is { State: ProgressState.Replicate } progress && progress.Match >= leading.TermStartIndex
            : message.To == s.Leader && s.VerifiedIndex > 0 && s.Log.LastTerm == s.Term;
        return hasMatched && message is not PeerMessage.Probe ? (s.Term, s.Log.Terms.Starts[^1].Nonce) : null;
    }

    public static bool IsOther(RaftLog log, IncarnationStamp stamp) =>
        stamp.Matched is var (term, nonce) ? log.Terms.HasOtherLeader(term, nonce) : stamp.Log?.ConflictsWith(LogSummary.Of(log)) == true;

    /// <summary>
    /// Whether the sender has matched another disk of this member, as before a long pause. A member that has no other leader must still
    /// hear it once their histories have been compared, since that is how it learns of a rollback.
    /// </summary>
    public static bool IsMatchOutdated(RaftState s, PeerMessage message) =>
        message.Stamp?.Matched is var (term, _) && s.Leader != message.From && s.Log.Terms.StartOf(term) is null
        && (!s.Leader.IsNone || !s.Incarnations!.SeenBy.ContainsKey(message.From));

    /// <summary>A later term makes a candidate's log the better one only within one history. It may not know that it has committed that term.</summary>
    public static bool LacksCommitted(RaftLog log, PeerMessage request, long lastIndex) =>
        request.Stamp?.Log is { } candidate && !log.IsEmpty && (lastIndex < log.CommitIndex || log.Terms.DiffersAt(log.CommitIndex, candidate.Terms));

    /// <summary>Whether the message must be dropped. Its sender may not have committed anything yet, or sends no summary.</summary>
    public static bool Rejects(RaftState s, PeerMessage.AppendEntries m, List<RaftEffect> fx)
    {
        var isRejected = Rejects(s, m, m.PrevIndex, m.PrevTerm, fx);
        for (var i = 0; !isRejected && i < m.Entries.Length && m.Entries[i].Index <= s.Log.LastIndex; i++)
        {
            isRejected = Rejects(s, m, m.Entries[i].Index, m.Entries[i].Term, fx);
        }

        return isRejected;
    }

    public static bool Rejects(RaftState s, PeerMessage.InstallSnapshot m, List<RaftEffect> fx) => Rejects(s, m, m.Manifest.Index, m.Manifest.Term, fx);

    /// <summary>Stops this member with its data unchanged. A voter dismisses a leader that it does not list instead.</summary>
    public static void OnOtherLeader(RaftState s, MemberId leader, List<RaftEffect> fx)
    {
        // After --force-new-cluster, an entry that is still being replayed may remove the sender.
        if (s.Incarnations is not { } known || Membership.HasUnappliedChange(s))
        {
            return;
        }

        var isDismissed = s.Recovery is null && s.Configuration.IsVoter(s.Id) && !s.Configuration.Contains(leader);
        if (!isDismissed || s.Leader == leader)
        {
            Elections.BecomeFollower(s, MemberId.None, fx);
        }

        if (isDismissed)
        {
            UnlistedPeers.Dismiss(known, leader, fx);
        }
        else
        {
            known.ConflictWith = leader;
            fx.Add(new RaftEffect.StopForConflict(leader, IsForked: false) { Leads = true });
        }
    }

    private static bool Rejects(RaftState s, PeerMessage m, long index, long term, List<RaftEffect> fx)
    {
        if (!s.Log.Contradicts(index, term))
        {
            return false;
        }

        fx.Add(new RaftEffect.Ignore(m, $"entry {index} contradicts this log, committed up to {s.Log.CommitIndex}", IsFault: true));
        OnOtherLeader(s, m.From, fx);
        return true;
    }
}
