namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// Keeps apart two histories of one cluster, which exist once a quorum has served after losing data. Two logs are of different histories if they
/// differ at an index that both have committed, or if different launches have led one term in them. Raft alone would overwrite or mix them.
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
    /// Whether the sender has matched this member in a term that this log lacks, and so on a disk that is gone. Suppose
    /// that a leader is paused while its followers go back to volume snapshots. If they responded to its heartbeats, it
    /// could confirm a stale read. So they first ask for its log's summary. A member without a leader hears the sender
    /// once their histories have been compared, because that is how it learns of its rollback.
    /// </summary>
    public static bool IsMatchOutdated(RaftState s, PeerMessage message) =>
        message.Stamp?.Matched is var (term, _) && s.Leader != message.From && s.Log.Terms.StartOf(term) is null
        && (!s.Leader.IsNone || !s.Incarnations!.SeenBy.ContainsKey(message.From));

    /// <summary>
    /// Whether the candidate's log lacks an entry that is committed here. Raft prefers the log with the later last
    /// term, because in one history such a log holds every committed entry. A candidate from another history can have a
    /// later term without them, and as leader it would overwrite acknowledged writes.
    /// </summary>
    public static bool LacksCommitted(RaftLog log, PeerMessage request, long lastIndex) =>
        request.Stamp?.Log is { } candidate && !log.IsEmpty && (lastIndex < log.CommitIndex || log.Terms.DiffersAt(log.CommitIndex, candidate.Terms));

    /// <summary>The first index at which a leader's entries or checkpoint differ from what this log keeps.</summary>
    public static long? FirstContradiction(RaftLog log, PeerMessage message)
    {
        if (message is PeerMessage.InstallSnapshot { Manifest: var manifest })
        {
            return log.Contradicts(manifest.Index, manifest.Term) ? manifest.Index : null;
        }

        var append = (PeerMessage.AppendEntries)message;
        if (log.Contradicts(append.PrevIndex, append.PrevTerm))
        {
            return append.PrevIndex;
        }

        for (var i = 0; i < append.Entries.Length && append.Entries[i].Index <= log.LastIndex; i++)
        {
            if (log.Contradicts(append.Entries[i].Index, append.Entries[i].Term))
            {
                return append.Entries[i].Index;
            }
        }

        return null;
    }
}
