namespace ActorEtcd.Raft;

/// <summary>Read indexes: the leader proves that it leads, a follower asks the leader.</summary>
internal static class Reads
{
    public static void Ask(RaftState s, long context, List<RaftEffect> fx)
    {
        if (s.Leading is not null)
        {
            Add(s, s.Leading, new UnconfirmedRead(MemberId.None, context), fx);
        }
        else if (s.Leader.IsNone)
        {
            fx.Add(new RaftEffect.RefuseRead(context, ReadRefusal.NoLeader));
        }
        else if (s.ForwardedReads.Count >= s.Settings.PendingReadsMax)
        {
            fx.Add(new RaftEffect.RefuseRead(context, ReadRefusal.Overloaded));
        }
        else
        {
            s.ForwardedReads.Add(context, (s.Now, null));

            // A recovering member may have voted in a later term and forgotten it. If it confirmed this term, a deposed
            // leader could count it as part of a quorum, and return a stale read index.
            var confirmedTerm = s.Recovery is null ? s.Term : 0;
            fx.Add(new RaftEffect.Send(new PeerMessage.RequestReadIndex(s.Id, s.Leader, context, confirmedTerm)));
        }
    }

    public static void OnRequest(RaftState s, PeerMessage.RequestReadIndex m, List<RaftEffect> fx)
    {
        if (s.Leading is null)
        {
            Refuse(s, new UnconfirmedRead(m.From, m.Context), ReadRefusal.NoLeader, fx);
        }
        else if (!IsConfirmedBySender(s, s.Leading, m) || !TryRespondAtOnce(s, s.Leading, m, fx))
        {
            Add(s, s.Leading, new UnconfirmedRead(m.From, m.Context), fx);
        }
    }

    /// <summary>A response is accepted only for a request that is still pending.</summary>
    public static void OnReply(RaftState s, PeerMessage.ReadIndexReply m, List<RaftEffect> fx)
    {
        if (!s.ForwardedReads.Remove(m.Context, out var read))
        {
            fx.Add(new RaftEffect.Ignore(m, "the read is no longer pending"));
        }
        else if (m.IsUncommitted && m.Index > s.Log.CommitIndex)
        {
            // If the leader failed now, its successor's log might never reach that index, and the read would hang. It
            // stays pending here instead, where a change of leader refuses it, so that it is sent again.
            s.ForwardedReads[m.Context] = (read.AskedAt, m.Index);
        }
        else
        {
            fx.Add(new RaftEffect.CompleteRead(m.Context, m.Index));
        }
    }

    /// <summary>The commit index has advanced.</summary>
    public static void CompleteForwarded(RaftState s, List<RaftEffect> fx)
    {
        foreach (var (context, read) in s.ForwardedReads)
        {
            if (read.Index is { } index && index <= s.Log.CommitIndex)
            {
                s.ForwardedReads.Remove(context);
                fx.Add(new RaftEffect.CompleteRead(context, index));
            }
        }
    }

    public static void OnDenied(RaftState s, PeerMessage.ReadIndexDenied m, List<RaftEffect> fx) =>
        fx.Add(s.ForwardedReads.Remove(m.Context)
            ? new RaftEffect.RefuseRead(m.Context, m.Reason)
            : new RaftEffect.Ignore(m, "the read is no longer pending"));

    public static void BeginRound(RaftState s, Leadership leading)
    {
        Invariant.Check(IsOpen(s, leading), $"a read began before term {s.Term} had committed an entry");
        leading.Reads.Begin(Math.Max(s.Log.CommitIndex, leading.Announced), s.Now);
        leading.Find(s.Id)!.AcknowledgedRound = leading.Reads.Current;
    }

    public static void Complete(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        var acknowledged = Quorum.Reached(
            s.EffectiveVoters, leading, static (l, id) => l.Find(id)?.AcknowledgedRound ?? 0);
        while (leading.Reads.TryPeek(out var round) && round.Number <= acknowledged && IsCovered(s, leading, round))
        {
            leading.Reads.EndOldest();
            var index = Math.Min(round.Index, s.Log.CommitIndex);
            foreach (var read in round.Reads)
            {
                Respond(s, read, index, fx);
                CommitNotices.Await(s, read.Origin, index, fx);
            }
        }

        if (leading.Reads.Waiting.Count > 0 && !leading.Reads.IsRoundOut && IsOpen(s, leading))
        {
            StartRound(s, leading, fx);
        }
    }

    public static void AbandonRounds(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        foreach (var read in leading.Reads.Abandon())
        {
            Refuse(s, read, ReadRefusal.LeadershipLost, fx);
        }
    }

    public static void RefuseForwarded(RaftState s, ReadRefusal reason, List<RaftEffect> fx)
    {
        foreach (var context in s.ForwardedReads.Keys)
        {
            fx.Add(new RaftEffect.RefuseRead(context, reason));
        }

        s.ForwardedReads.Clear();
    }

    /// <summary>
    /// Refuses the forwarded reads that have waited for an election timeout. The request or its response may have been
    /// lost, and they would then wait forever.
    /// </summary>
    public static void RefuseOverdue(RaftState s, List<RaftEffect> fx)
    {
        foreach (var (context, (askedAt, _)) in s.ForwardedReads)
        {
            if (s.Now - askedAt >= s.Settings.ElectionTimeout)
            {
                s.ForwardedReads.Remove(context);
                fx.Add(new RaftEffect.RefuseRead(context, ReadRefusal.TimedOut));
            }
        }
    }

    /// <summary>The sender and this leader are a quorum, and both were in this term after the reads began.</summary>
    private static bool IsConfirmedBySender(RaftState s, Leadership leading, PeerMessage.RequestReadIndex m) =>
        m.ConfirmedTerm == s.Term && IsOpen(s, leading)
        && s.Configuration.IsVoter(s.Id) && s.Configuration.IsVoter(m.From)
        && s.Configuration.IsQuorum((s.Id, m.From), static (pair, id) => id == pair.Id || id == pair.From);

    private static bool TryRespondAtOnce(
        RaftState s, Leadership leading, PeerMessage.RequestReadIndex m, List<RaftEffect> fx)
    {
        var (follower, index) = (leading.Find(m.From)!, Math.Max(s.Log.CommitIndex, leading.Announced));
        var isUncommitted = index > s.Log.CommitIndex;
        if (isUncommitted)
        {
            // The follower would wait for its disk, which a round does not.
            if (!EarlyCommit.MayAnnounce(s, leading) || follower.RoundTrip < follower.Report!.FlushTime)
            {
                return false;
            }

            EarlyCommit.Announce(s, leading, follower, fx);
        }

        fx.Add(new RaftEffect.Send(new PeerMessage.ReadIndexReply(s.Id, m.From, m.Context, index, isUncommitted)));
        CommitNotices.Await(s, m.From, index, fx);
        return true;
    }

    /// <summary>
    /// Whether the commit index has reached all that a follower may have committed before the round. Under early
    /// commit, a follower can acknowledge a put before the leader knows that it is committed. A read at the leader's
    /// commit index would then miss a write that had completed before the read began.
    /// </summary>
    private static bool IsCovered(RaftState s, Leadership leading, ReadRounds.Round round)
    {
        for (var i = 0; round.Index > s.Log.CommitIndex && i < leading.Members.Count; i++)
        {
            var member = leading.Members[i];
            var served = member.AcknowledgedRound >= round.Number ? member.CommittedEarly : member.Announced;
            if (served > s.Log.CommitIndex)
            {
                return false;
            }
        }

        return true;
    }

    private static void Add(RaftState s, Leadership leading, UnconfirmedRead read, List<RaftEffect> fx)
    {
        if (leading.Reads.Waiting.Count >= s.Settings.PendingReadsMax)
        {
            Refuse(s, read, ReadRefusal.Overloaded, fx);
            return;
        }

        leading.Reads.Waiting.Add(read);
        if (IsOpen(s, leading) && !leading.Reads.IsRoundOut)
        {
            StartRound(s, leading, fx);
        }
    }

    private static bool IsOpen(RaftState s, Leadership leading) => s.Log.CommitIndex >= leading.TermStartIndex;

    /// <summary>Starts one round for all waiting reads. A sole voter or a holder needs no confirmation.</summary>
    private static void StartRound(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        BeginRound(s, leading);
        if (s.EffectiveVoters.IsSoleVoter(s.Id))
        {
            Complete(s, leading, fx);
        }
        else if (leading.Announced > s.Log.CommitIndex)
        {
            // With both followers' responses, the round need not wait for a disk.
            Heartbeats.Send(s, leading, fx);
        }
        else
        {
            FastQuorum.Ask(s, leading, fx);
        }
    }

    private static void Respond(RaftState s, UnconfirmedRead read, long index, List<RaftEffect> fx) =>
        fx.Add(read.Origin.IsNone
            ? new RaftEffect.CompleteRead(read.Context, index)
            : new RaftEffect.Send(new PeerMessage.ReadIndexReply(s.Id, read.Origin, read.Context, index)));

    private static void Refuse(RaftState s, UnconfirmedRead read, ReadRefusal reason, List<RaftEffect> fx) =>
        fx.Add(read.Origin.IsNone
            ? new RaftEffect.RefuseRead(read.Context, reason)
            : new RaftEffect.Send(new PeerMessage.ReadIndexDenied(s.Id, read.Origin, read.Context, reason)));
}
