namespace ActorEtcd.Raft;

/// <summary>The leader's heartbeats prevent elections, confirm leadership for reads, and trigger retransmission.</summary>
internal static class Heartbeats
{
    public static void OnTimeout(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        leading.HeardQuorum = HearsQuorum(s, leading);
        var isInGrace = s.Now < leading.GraceUntil;
        if (s.Settings.CheckQuorum && !leading.HeardQuorum && !isInGrace)
        {
            Elections.BecomeFollower(s, MemberId.None, fx);
            return;
        }

        s.Health.Outage.InContact(s.Now);
        Transferring.FailIfOverdue(s, fx);
        if (!isInGrace && !s.Pair.IsHolder)
        {
            leading.Placement.Check(s, leading, fx);
        }

        if (leading.Reads.Waiting.Count > 0 && s.Log.CommitIndex >= leading.TermStartIndex)
        {
            Reads.BeginRound(s, leading);
        }

        Send(s, leading, fx);
        Committing.WriteCommitWhenIdle(s, fx);
        LogRetention.Release(s, LogRetention.ReplicatedIndex(leading));
    }

    /// <summary>
    /// Starts a grace period after the leader was starved of CPU. Responses from peers and the disk may still be
    /// queued, so it would otherwise step down, or hand over, for a silence that was its own. A leader that heard no
    /// quorum at its last check gets none, or repeated pauses could keep an isolated one in office.
    /// </summary>
    public static void StartGrace(RaftState s, Leadership leading)
    {
        if (leading.HeardQuorum && leading.GraceUntil < s.Now + s.Settings.Grace)
        {
            leading.GraceUntil = s.Now + s.Settings.Grace;
        }
    }

    public static void Send(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        foreach (var progress in leading.Members)
        {
            if (progress.Id != s.Id)
            {
                Send(s, leading, progress, fx);
            }
        }
    }

    public static void Send(RaftState s, Leadership leading, Progress progress, List<RaftEffect> fx)
    {
        progress.SentRound = leading.Reads.Current;

        // A leader that receives nothing still sends heartbeats, and its follower takes them for signs of health until
        // they say that it is unheard. In a pair, waiting an election timeout to say so would lengthen the failover.
        var silenceMax = s.Pair.Epoch.IsNone ? s.Settings.ElectionTimeout : s.Settings.Grace;
        var isUnheard = progress.HeardAt == progress.AddedAt || s.Now - progress.HeardAt >= silenceMax;
        if (isUnheard)
        {
            // An operator who has repaired and restarted the member should not wait for the backoff.
            progress.Offers.Reset();
        }

        fx.Add(new RaftEffect.Send(new PeerMessage.Heartbeat(
            s.Id, progress.Id, s.Term, s.Log.CommitIndex, leading.Reads.Current, s.Now.Ticks, isUnheard, LogRetention.ReplicatedIndex(leading))
        {
            RefusedFromBytes = Proposing.BytesMax(s, isReserved: false) is < long.MaxValue and var max ? max + 1 : 0,
        }));
    }

    public static void OnReply(
        RaftState s, Leadership leading, Progress progress, PeerMessage.HeartbeatReply m, List<RaftEffect> fx)
    {
        if (m.ReadRound > leading.Reads.Current)
        {
            fx.Add(new RaftEffect.Ignore(
                m, $"it acknowledges read round {m.ReadRound}, but the latest is {leading.Reads.Current}", IsFault: true));
            return;
        }

        progress.RoundTrip = new TimeSpan(s.Now.Ticks - m.SentAtTicks);
        EarlyCommit.OnHeartbeatReply(progress, m);
        if (m.ReadRound > progress.AcknowledgedRound)
        {
            progress.AcknowledgedRound = m.ReadRound;
            Reads.Complete(s, leading, fx);
        }

        if (m.Report is { } report)
        {
            (progress.Report, progress.ReportedAt, progress.Window) = (report, s.Now, report.Window);
            if (report.Received > 0 && report.Received <= s.Log.LastIndex)
            {
                progress.Received(report.Received);
            }
        }

        Resume(s, progress, m.CommitIndex, fx);
    }

    /// <summary>The follower has responded, so resume paused replication and resend what may have been lost.</summary>
    private static void Resume(RaftState s, Progress progress, long memberCommit, List<RaftEffect> fx)
    {
        switch (progress.State)
        {
            case ProgressState.Probe:
                progress.ProbeSent = false;
                Replication.TrySend(s, progress, fx);
                break;
            case ProgressState.Checkpoint when s.Now - progress.CheckpointAskedAt >= s.Settings.ElectionTimeout:
                Replication.CheckTransfer(s, progress, fx);
                break;
            case ProgressState.Replicate:
                var isLost = progress.Match < progress.Next - 1 && !progress.MovedSinceHeartbeat;
                var isUnaware = memberCommit < Math.Min(s.Log.CommitIndex, progress.Match);
                progress.MovedSinceHeartbeat = false;
                if (isLost || isUnaware)
                {
                    Replication.Nudge(s, progress, fx);
                }

                Replication.TrySend(s, progress, fx);
                break;
            default:
                break;
        }
    }

    private static bool HearsQuorum(RaftState s, Leadership leading)
    {
        leading.Find(s.Id)!.HeardAt = s.Now;
        var heardAt = Quorum.Reached(s.EffectiveVoters, leading, static (l, id) => l.Find(id)?.HeardAt.Ticks ?? 0);
        return s.Now.Ticks - heardAt < s.Settings.ElectionTimeout.Ticks;
    }
}
