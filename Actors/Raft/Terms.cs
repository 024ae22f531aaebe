namespace ActorEtcd.Raft;

/// <summary>The term rules, applied once to every message before its role sees it.</summary>
internal static class Terms
{
    /// <summary>Whether the message is to be handled, after this member has adopted its term if newer.</summary>
    public static bool Admit(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        if (message is PeerMessage.VoteReply)
        {
            s.Backoff.Responded(message.Term, s.Now);
        }

        if (message.Term == 0 || message.Term == s.Term)
        {
            return true;
        }

        return message.Term > s.Term ? AdmitNewer(s, message, fx) : AdmitOlder(s, message, fx);
    }

    /// <summary>
    /// The only place where the term moves on. The vote is forgotten because the term grows, and only then:
    /// forgetting it within a term lets two leaders be elected.
    /// </summary>
    public static void Adopt(RaftState s, long term, MemberId vote, List<RaftEffect> fx)
    {
        Invariant.Check(term > s.Term, $"term {s.Term} cannot become {term}");
        Proposing.EndTerm(s, fx);
        (s.Term, s.Vote) = (term, MemberId.None);
        s.VerifiedIndex = s.LeaderDurableIndex = 0;
        s.CampaignIsDeferred = false;
        s.Leader = MemberId.None;
        SetVote(s, vote, fx);
    }

    /// <summary>Records the vote of the term and asks for it to be written.</summary>
    public static void SetVote(RaftState s, MemberId vote, List<RaftEffect> fx)
    {
        Invariant.Check(s.Vote.IsNone || s.Vote == vote, $"voted for {s.Vote} and {vote} in term {s.Term}");
        s.Vote = vote;
        s.VoteSequence = s.Persist.Request(lastIndex: 0, bytes: 0, s.Now);
        fx.Add(new RaftEffect.WriteTermAndVote(s.VoteSequence, s.Term, vote));
    }

    /// <summary>Only a leader sends such a message.</summary>
    public static bool IsOfLeader(PeerMessage message) =>
        message is PeerMessage.AppendEntries or PeerMessage.Heartbeat
            or PeerMessage.CommitNotice or PeerMessage.InstallSnapshot;

    private static bool AdmitNewer(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        var isPreVote = message is PeerMessage.RequestPreVote;

        // A member that hears a leader ignores candidates, except in a term for which it has granted a pre-vote.
        // Suppose that the leader was only paused, and returns after that pre-vote. The candidate has already begun its
        // term, which will depose the leader. If it got no votes, nobody would lead until the next timeout.
        var isUnexpectedVote = message is PeerMessage.RequestVote { Transfer: false } && message.Term != s.PreVotedTerm;
        if ((isPreVote || isUnexpectedVote) && HoldsLease(s))
        {
            fx.Add(new RaftEffect.Ignore(message, $"leader {s.Leader} was heard within an election timeout"));
            s.Health.Detour.OnLeaderless(s, message.From, fx);
            return false;
        }

        if (isPreVote || message is PeerMessage.PreVoteReply { Granted: true })
        {
            return true;
        }

        // The term and the vote share one write, which saves the election an fsync.
        var isSupported = message is PeerMessage.RequestVote m && Elections.MaySupport(s, m, m.LastIndex, m.LastTerm);
        Adopt(s, message.Term, isSupported ? message.From : MemberId.None, fx);
        Elections.BecomeFollower(s, IsOfLeader(message) ? message.From : MemberId.None, fx);
        return true;
    }

    /// <summary>
    /// Responds to a stale leader or candidate with the current term. With leader leases it would otherwise never learn it.
    /// </summary>
    private static bool AdmitOlder(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        if (IsOfLeader(message))
        {
            fx.Add(new RaftEffect.Send(
                new PeerMessage.AppendReply(s.Id, message.From, s.Term, Accepted: false, 0, 0, 0)));
        }
        else if (message is PeerMessage.RequestPreVote)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.PreVoteReply(s.Id, message.From, s.Term, Granted: false)));
        }
        else if (message is PeerMessage.RequestVote)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.VoteReply(s.Id, message.From, s.Term, Granted: false)));
        }

        fx.Add(new RaftEffect.Ignore(message, $"its term {message.Term} is over, this one is {s.Term}"));
        return false;
    }

    private static bool HoldsLease(RaftState s) =>
        s.Settings.CheckQuorum
        && !s.Leader.IsNone
        && (s.Role == RaftRole.Leader || s.Now - s.LeaderHeardAt < s.Settings.ElectionTimeout);
}
