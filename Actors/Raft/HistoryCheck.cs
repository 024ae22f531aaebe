using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// Stops a follower, with its data unchanged, whose history is not the leader's. That needs a quorum that has served after losing data.
/// Such a quorum also uses terms a second time, so index and term do not identify an entry, and commands are compared by request id too.
/// Their bytes may differ legitimately: each member that is converted from etcd salts the passwords in its log. A voter dismisses
/// a leader that it does not list instead. Each method returns whether the message must be dropped.
/// </summary>
internal static class HistoryCheck
{
    /// <summary>0 if it is unknown.</summary>
    public static ulong RequestIdAt(RaftState s, long index) => index > s.Log.BaseIndex && index <= s.Log.LastIndex ? EntryRequestId.Of(s.Log[index])
        : s.Checkpoint is { } checkpoint && checkpoint.Index == index ? checkpoint.RequestId : 0;

    public static bool Rejects(RaftState s, PeerMessage.AppendEntries m, List<RaftEffect> fx)
    {
        var isRejected = Rejects(s, m, m.PrevIndex, m.PrevTerm, m.PrevRequestId, fx);
        for (var i = 0; !isRejected && i < m.Entries.Length && m.Entries[i].Index <= s.Log.LastIndex; i++)
        {
            isRejected = Rejects(s, m, m.Entries[i].Index, m.Entries[i].Term, EntryRequestId.Of(m.Entries[i]), fx);
        }

        return isRejected;
    }

    /// <summary>A later checkpoint replaces the committed entries, so the leader's log must have had the last of them.</summary>
    public static bool Rejects(RaftState s, PeerMessage.InstallSnapshot m, List<RaftEffect> fx)
    {
        var commit = s.Log.CommitIndex;
        var term = m.TermStarts.LastOrDefault(start => start.Index <= commit).Term;
        return Rejects(s, m, m.Manifest.Index, m.Manifest.Term, m.Manifest.RequestId, fx)
            || (term > 0 && m.Manifest.Index > commit && Rejects(s, m, commit, term, requestId: 0, fx));
    }

    /// <summary>
    /// Some voter of an intact quorum has every entry that an older copy has committed. A directory with more only passes for a copy,
    /// and its log would win an election. It waits until one of them leads, since they may yet turn out to be copies themselves.
    /// </summary>
    public static bool Rejects(RaftState s, PeerMessage.RecoveryStatusReply m, LogEnd floor, List<RaftEffect> fx)
    {
        var commit = s.Log.CommitIndex;
        if (s.Recovery is not { Floor: null, Survey.IsQuorumIntact: true } || floor.Reaches(new LogEnd(s.Log.TermAt(commit), commit)))
        {
            return false;
        }

        if (m.Status == RecoveryStatus.Leading && s.Incarnations is { } known)
        {
            known.ConflictWith = m.From;
            fx.Add(new RaftEffect.StopForConflict(m.From, IsForked: false) { IsAhead = true });
        }

        return true;
    }

    private static bool Rejects(RaftState s, PeerMessage m, long index, long term, ulong requestId, List<RaftEffect> fx)
    {
        var isAhead = s.Log.Contradicts(index, term);

        // An entry beyond the commit index counts too: the stored commit index lags, and no single history has two such entries.
        var isOther = requestId != 0 && s.Log.Matches(index, term) && RequestIdAt(s, index) is not 0 and var own && own != requestId;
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
