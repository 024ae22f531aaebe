namespace ActorEtcd.Raft.Health;

/// <summary>
/// Moves leadership to the best voter: the one that reaches the most voters, then one with a healthy disk, then the
/// higher priority. Raft alone keeps a leader with a slow disk or a broken link for as long as a quorum hears it. This
/// uses the ordinary transfer, so a wrong report can cost an election but no data.
/// <para>
/// The leader is judged by its present state and a successor by its recent worst, or two members with passing faults
/// would hand the leadership back and forth. A successor counts as no faster than the quorum that would have to elect
/// it and store its entries. Otherwise a fast member among slow ones would get a slow election, and no faster commits.
/// </para>
/// </summary>
internal sealed class Placement
{
    /// <summary>For how long an operator's choice of leader overrides priorities.</summary>
    public const int ChoicePeriods = 600;

    /// <summary>How much faster another disk must be, so that the leader stays when all are slow.</summary>
    public const int DiskFactor = 4;

    /// <summary>A checkpoint writes megabytes, so it is slow only after the time of this many slow flushes.</summary>
    private const int SlowCheckpointFlushes = 20;

    private const int BackoffDoublingsMax = 6;

    private (long Older, long Newer, TimeSpan At) _committed;
    private TimeSpan _nextAttemptAt;
    private int _attempts;

    /// <summary>The rule. Null if the follower is no better than the leader.</summary>
    public static MoveReason? Compare(FollowerReport leader, FollowerReport follower, TimeSpan slowFlush)
        => !follower.CanLead || follower.Unreached > leader.Unreached ? null
            : follower.Unreached < leader.Unreached ? MoveReason.Links
            : leader.FlushTime >= slowFlush && leader.FlushTime >= DiskFactor * follower.FlushTime ? MoveReason.Disk
            : follower.FlushTime < slowFlush && IsHeldUpByStage(leader, follower, slowFlush) ? MoveReason.Disk
            : follower.FlushTime < slowFlush && follower.Priority > leader.Priority ? MoveReason.Priority
            : null;

    /// <summary>Compares two values of <see cref="FollowerReport.StageTime"/>.</summary>
    public static bool IsMuchSlower(TimeSpan stageTime, TimeSpan elsewhere, TimeSpan slowFlush)
        => stageTime >= SlowCheckpointFlushes * slowFlush && stageTime >= DiskFactor * elsewhere;

    /// <summary>Called at each heartbeat.</summary>
    public void Check(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        if (s.Now - _committed.At >= s.Settings.ElectionTimeout)
        {
            _committed = (_committed.Newer, s.Log.CommitIndex, s.Now);
        }

        var relay = Detour.Find(s, leading);
        var own = relay is null ? OwnReport(s, leading) : OwnReport(s, leading) with { Unreached = 1 };
        Progress? best = null;
        foreach (var progress in leading.Members)
        {
            var isBetter = (relay is null || progress == relay) && ReasonFor(s, own, progress) is not null;
            progress.BetterSince = isBetter ? progress.BetterSince ?? s.Now : null;
            if (isBetter && (best is null || Outranks(s, progress, best)))
            {
                best = progress;
            }
        }

        var mayAttempt = s.Transfer is null && s.Now >= _nextAttemptAt;
        if (best is not null && mayAttempt && IsDue(s, own, best, relay))
        {
            // An attempt that fails has paused proposals for an election timeout. Without a backoff, a successor that
            // looks better and cannot win would keep them paused nearly all the time.
            _attempts = Math.Min(_attempts + 1, BackoffDoublingsMax);
            _nextAttemptAt = s.Now + ((1 << _attempts) * s.Settings.ElectionTimeout);
            fx.Add(new RaftEffect.LeaderMoving(best.Id, ReasonFor(s, own, best)!.Value, own.FlushTime));
            Transferring.Begin(s, best.Id, isChoice: false, fx);
        }
    }

    /// <summary>The successor of a leader that is leaving; none if no voter responds.</summary>
    /// <param name="mustBeLongest">For a leader that cannot wait for its successor to catch up.</param>
    public MemberId Successor(RaftState s, Leadership leading, bool mustBeLongest) => leading.Members
        .Where(progress => IsResponsiveVoter(s, progress))
        .OrderByDescending(progress => mustBeLongest ? progress.Match : 0)
        .ThenBy(progress => (progress.Report is { CanLead: false }, !IsCaughtUp(progress), s.Now - progress.HeardAt > s.Settings.Grace))
        .ThenByDescending(progress => IsQuick(s, QuorumFlush(s, progress, countsHidden: true)))
        .ThenBy(progress => RankOf(s, progress))
        .ThenByDescending(static progress => progress.Match)
        .FirstOrDefault()?.Id ?? MemberId.None;

    private static FollowerReport OwnReport(RaftState s, Leadership leading) => new(
        CanLead: true,
        s.Configuration.Voters.Count(id => id != s.Id && IsUnreached(s, leading.Find(id)!)),
        s.Health.Disk.Sustained(s.Now),
        s.Now < s.Health.ChosenUntil ? int.MaxValue : s.Settings.LeaderPriority)
    {
        StageTime = s.Flow.HeldUpTime,
    };

    /// <summary>The leader admits writes by its own window, so a slow stage there would set the pace of all.</summary>
    private static bool IsHeldUpByStage(FollowerReport leader, FollowerReport follower, TimeSpan slowFlush)
        => IsMuchSlower(leader.StageTime, follower.StageTime, slowFlush);

    // At the start of its recovery, a peer responds only to probes. The followers then reach it, so if the leader went
    // by heartbeats alone, it would hand over to a member that is no better off.
    private static bool IsUnreached(RaftState s, Progress voter)
        => s.Now - voter.HeardAt >= s.Health.Links.SilenceMax && !s.Health.Links.IsUp(voter.Id, s.Now);

    private static bool Outranks(RaftState s, Progress one, Progress other)
        => (RankOf(s, one), one.BetterSince).CompareTo((RankOf(s, other), other.BetterSince)) < 0;

    private static bool IsResponsiveVoter(RaftState s, Progress progress)
        => progress.Id != s.Id && s.Configuration.IsVoter(progress.Id) && s.Now - progress.HeardAt < s.Settings.ElectionTimeout;

    /// <summary>
    /// Silent here for so long that the others would report it too if it were down. Any sooner, a voter that has just
    /// crashed would count towards the quorum of a successor that has not noticed yet.
    /// </summary>
    private static bool IsHidden(RaftState s, Progress voter) => voter.Id != s.Id && s.Configuration.IsVoter(voter.Id)
        && s.Now - voter.HeardAt >= 2 * s.Health.Links.SilenceMax && !s.Health.Links.IsUp(voter.Id, s.Now);

    /// <summary>A transfer takes two flushes and two round trips, and is given up after an election timeout.</summary>
    private static bool IsQuick(RaftState s, TimeSpan? step) => step < s.Settings.ElectionTimeout / 2;

    /// <summary>The flush time of the fastest quorum; null if there is none.</summary>
    private static TimeSpan? Slowest(RaftState s, IEnumerable<(MemberId Id, TimeSpan? Flush)> voters)
    {
        var usable = voters.Where(static v => v.Flush is not null).OrderBy(static v => v.Flush).ToList();
        return usable.Select(static v => v.Flush)
            .FirstOrDefault(bar => s.Configuration.IsQuorum(id => usable.Exists(v => v.Id == id && v.Flush <= bar)));
    }

    /// <summary>Lower is better.</summary>
    private static (int Unreached, bool IsSlow, int Priority) RankOf(RaftState s, Progress progress)
        => progress.Report is { } report ? (report.Unreached, report.FlushTime >= s.Settings.SlowFlush, -report.Priority) : default;

    private bool IsCaughtUp(Progress progress) => progress.State == ProgressState.Replicate && progress.Match >= _committed.Older;

    private MoveReason? ReasonFor(RaftState s, FollowerReport own, Progress progress)
        => progress.Report is { } report && SuccessorFlush(s, progress) is { } flush
            ? Compare(own, report with { FlushTime = flush }, s.Settings.SlowFlush)
            : null;

    /// <summary>
    /// A fault that hits all members shows at the leader first, because reports take time. Without the wait of one
    /// period, it would hand over to a member that is just as sick. A slow election stops reads too, so it is worse
    /// than a slow leader, and only a stalled disk justifies it.
    /// </summary>
    private bool IsDue(RaftState s, FollowerReport own, Progress successor, Progress? relay)
    {
        var flush = SuccessorFlush(s, successor);
        var isUrgent = s.Health.Disk.IsStalled(s.Now) && own.FlushTime >= DiskFactor * flush;
        var isQuick = IsQuick(s, successor.RoundTrip) && IsQuick(s, successor.RoundTrip + flush);
        var isCertain = successor == relay || s.Now - successor.BetterSince >= s.Settings.HealthPeriod;
        return (isUrgent || isQuick) && isCertain;
    }

    /// <summary>
    /// The disk of a voter that the leader cannot see may be slow. Relying on it could trade a quick quorum for a slow
    /// one, so only a leader without a quick quorum does.
    /// </summary>
    private TimeSpan? SuccessorFlush(RaftState s, Progress successor)
    {
        if (successor.Id == s.Id || FlushOf(s, successor) is null)
        {
            return null;
        }

        var present = Slowest(s, s.Leading!.Members.Select(voter => (voter.Id, FlushOf(s, voter))));
        return QuorumFlush(s, successor, countsHidden: !IsQuick(s, present));
    }

    /// <summary>The flush time of the successor and the fastest quorum that it reaches; null if it has none.</summary>
    private TimeSpan? QuorumFlush(RaftState s, Progress successor, bool countsHidden)
    {
        var unreached = successor.Report?.UnreachedSet ?? 0;
        var flushes = s.Leading!.Members
            .Where(voter => (unreached & FollowerReport.BitOf(s.Configuration, voter.Id)) == 0)
            .Select(voter => countsHidden && successor.Report is not null && IsHidden(s, voter)
                ? (voter.Id, TimeSpan.Zero)
                : (voter.Id, FlushOf(s, voter)));
        var (quorum, own) = (Slowest(s, flushes), successor.Report?.FlushTime);
        return own > quorum ? own : quorum;
    }

    /// <summary>Null unless the member can be relied on to vote and to store entries.</summary>
    private TimeSpan? FlushOf(RaftState s, Progress voter)
    {
        var isStalled = s.Health.Disk.IsStalled(s.Now);
        if (voter.Id == s.Id)
        {
            return isStalled || s.Health.IsStopping ? null : s.Health.Disk.Worst(s.Now);
        }

        // A voter that has stored no more than the stalled leader may hang on the same storage. It could then not write
        // its vote, and the transfer would leave the cluster without a leader, even for reads.
        var sharesStall = isStalled && voter.Match <= s.Log.DurableIndex;
        var isReliable = IsResponsiveVoter(s, voter) && IsCaughtUp(voter) && voter.Report is not { CanLead: false };
        return isReliable && !sharesStall ? voter.Report?.FlushTime ?? TimeSpan.Zero : null;
    }
}
