namespace ActorEtcd.Raft;

/// <summary>
/// With three voters, an entry of the current term is committed once it is durable at the leader and at one follower.
/// The leader announces its durable index, so a follower knows that before its acknowledgement has arrived.
/// <para>
/// An announcement holds only in its term, and for the follower's <i>ticket</i>. That changes with each launch, and with
/// each report to a recovering member, which may be the leader without its copy. Since a follower can commit first,
/// <see cref="Reads"/> must cover what was announced.
/// </para>
/// </summary>
internal static class EarlyCommit
{
    /// <summary>More of the leader's log is durable. In a stream of writes, only waiting clients are told.</summary>
    public static void OnLeaderDurable(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        foreach (var progress in leading.Members)
        {
            if (!leading.Pace.IsStreaming || progress.AwaitedIndex > Math.Max(progress.Announced, s.Log.CommitIndex))
            {
                Announce(s, leading, progress, fx);
            }
        }
    }

    public static void Announce(RaftState s, Leadership leading, Progress progress, List<RaftEffect> fx)
    {
        var index = Math.Min(s.Log.DurableIndex, progress.Next - 1);
        var isNews = progress.Id != s.Id && index > Math.Max(progress.Announced, s.Log.CommitIndex);
        if (isNews && s.Configuration.IsVoter(progress.Id) && MayAnnounce(s, leading))
        {
            (progress.Announced, progress.SentCommit) = (index, s.Log.CommitIndex);
            leading.Announced = Math.Max(leading.Announced, index);
            fx.Add(new RaftEffect.Send(
                new PeerMessage.CommitNotice(s.Id, progress.Id, s.Term, s.Log.CommitIndex, index, progress.Ticket)));
        }
    }

    /// <summary>
    /// A follower that fails after an announcement may have committed the entry and served it. Reads must then wait
    /// until the leader commits it too, which takes the other follower's disk. So both followers must be healthy, or
    /// one failure would put a slow disk in the way of all reads.
    /// </summary>
    public static bool MayAnnounce(RaftState s, Leadership leading)
    {
        var isSettled = s.Log.CommitIndex >= Math.Max(leading.TermStartIndex, leading.LastControlIndex)
            && leading.CommitLimit == 0
            && s.Recovery is null;
        return isSettled && s.Configuration.Voters is [var first, var second, var third]
            && IsHealthy(first) && IsHealthy(second) && IsHealthy(third);

        bool IsHealthy(MemberId voter) => voter == s.Id
            || (leading.Find(voter) is { State: ProgressState.Replicate, Ticket: not 0, Report.CanLead: true } follower
                && follower.Report.FlushTime < s.Settings.SlowFlush
                && s.Now - follower.ReportedAt < s.Settings.Grace);
    }

    public static void OnHeartbeatReply(Progress progress, PeerMessage.HeartbeatReply m)
    {
        // A follower can commit an entry early, serve it, and restart with a lower commit index. If the leader believed
        // that index, a later read could miss the entry. So a new ticket counts as if all that was announced had been
        // served.
        var served = m.Ticket == progress.Ticket ? Math.Min(m.CommitIndex, progress.Announced) : progress.Announced;
        (progress.CommittedEarly, progress.Ticket) = (Math.Max(progress.CommittedEarly, served), m.Ticket);
    }

    public static void OnNotice(RaftState s, PeerMessage.CommitNotice m, List<RaftEffect> fx)
    {
        if (m.Ticket == s.Ticket)
        {
            s.LeaderDurableIndex = Math.Max(s.LeaderDurableIndex, m.DurableIndex);
            Commit(s, fx);
        }
    }

    /// <summary>Commits what is durable both here and at the leader.</summary>
    public static void Commit(RaftState s, List<RaftEffect> fx)
    {
        var index = Math.Min(s.LeaderDurableIndex, Math.Min(s.VerifiedIndex, s.Log.DurableIndex));
        if (index > s.Log.CommitIndex && s.Recovery is null)
        {
            Committing.CommitTo(s, index, fx);
        }
    }

    /// <summary>
    /// Makes all announcements so far void, including those still under way. Suppose that the leader announces an
    /// entry, loses its disk, and asks this member where its log ends. If the entry and its announcement arrived after
    /// that report, this member would commit an entry that only it has, and the other two could elect a leader without
    /// it.
    /// </summary>
    public static void ChangeTicket(RaftState s) => (s.Ticket, s.LeaderDurableIndex) = (s.Ticket + 1, 0);
}
