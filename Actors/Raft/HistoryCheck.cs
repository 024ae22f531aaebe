using ActorEtcd.Log;
using ActorEtcd.Messages;

namespace ActorEtcd.Raft;

/// <summary>
/// Stops a follower, with its data unchanged, whose history is not the leader's. That needs a quorum that has served after losing data.
/// Such a quorum also uses terms a second time, so index and term do not identify an entry, and commands are compared by request id too.
/// Their bytes may differ legitimately: each member that is converted from etcd salts the passwords in its log. A voter dismisses
/// a leader that it does not list instead. Each method returns whether the message must be dropped.
/// </summary>
internal static class HistoryCheck
{
    /// <summary>0 if the entry is not held, or has no id.</summary>
    public static ulong RequestIdAt(RaftLog log, long index) => index > log.BaseIndex && index <= log.LastIndex ? RequestIdOf(log[index]) : 0;

    public static bool Rejects(RaftState s, PeerMessage.AppendEntries m, List<RaftEffect> fx)
    {
        var isRejected = Rejects(s, m, m.PrevIndex, m.PrevTerm, m.PrevRequestId, fx);
        for (var i = 0; !isRejected && i < m.Entries.Length && m.Entries[i].Index <= s.Log.LastIndex; i++)
        {
            isRejected = Rejects(s, m, m.Entries[i].Index, m.Entries[i].Term, RequestIdOf(m.Entries[i]), fx);
        }

        return isRejected;
    }

    /// <summary>A later checkpoint replaces the committed entries, so the leader's log must have had the last of them.</summary>
    public static bool Rejects(RaftState s, PeerMessage.InstallSnapshot m, List<RaftEffect> fx)
    {
        var commit = s.Log.CommitIndex;
        var term = m.TermStarts.LastOrDefault(start => start.Index <= commit).Term;
        return Rejects(s, m, m.Manifest.Index, m.Manifest.Term, requestId: 0, fx)
            || (term > 0 && m.Manifest.Index > commit && Rejects(s, m, commit, term, requestId: 0, fx));
    }

    private static ulong RequestIdOf(LogEntry entry) => entry.Kind == EntryKind.Command ? CommandCodec.LeadingRequestIdOf(entry.Data) : 0;

    private static bool Rejects(RaftState s, PeerMessage m, long index, long term, ulong requestId, List<RaftEffect> fx)
    {
        var isAhead = s.Log.Contradicts(index, term);

        // An entry beyond the commit index counts too: the stored commit index lags, and no single history has two such entries.
        var isOther = requestId != 0 && s.Log.Matches(index, term) && RequestIdAt(s.Log, index) is not 0 and var own && own != requestId;
        if (!isAhead && !isOther)
        {
            return false;
        }

        fx.Add(new RaftEffect.Ignore(m, $"entry {index} contradicts this log, committed up to {s.Log.CommitIndex}", IsFault: true));

        // After --force-new-cluster, an entry that is still being replayed may remove the sender.
        if (s.Incarnations is { } known && !Membership.HasUnappliedChange(s))
        {
            Elections.BecomeFollower(s, MemberId.None, fx);
            if (s.Recovery is null && s.Configuration.IsVoter(s.Id) && !s.Configuration.Contains(m.From))
            {
                // It passed for a newer member, and may owe its election to this one. The listed voters can go on without it.
                UnlistedPeers.Dismiss(known, m.From, fx);
            }
            else
            {
                known.ConflictWith = m.From;
                fx.Add(new RaftEffect.StopForConflict(m.From, IsForked: false) { IsAhead = isAhead, DiffersAt = isOther ? index : 0 });
            }
        }

        return true;
    }
}
