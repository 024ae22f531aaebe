namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// Keeps a member that has just started from electing a leader with a shorter log than a reachable voter has.
/// <para>
/// A volume snapshot taken during a member's last launch looks like a crash of that launch, so <see cref="PeerDecider"/> accepts it.
/// Together with a follower that lags, such a member would be a quorum that lacks acknowledged writes, even with the third member
/// running. Withholding a vote is always safe, and the member with the longest log is never refused. Every wait is bounded, so a
/// peer that is down or only partly connected delays the first election and cannot prevent it.
/// </para>
/// </summary>
internal sealed class StartupGuard(TimeSpan startedAt, TimeSpan electionTimeout)
{
    /// <summary>Election timeouts to wait for a voter's first report, and for which a report stays valid.</summary>
    private const int ReportTimeouts = 2;

    /// <summary>Election timeouts that the voter with the longest log gets to win.</summary>
    private const int GuardTimeouts = 10;

    private readonly Dictionary<MemberId, (long Term, long Index, TimeSpan At)> _reports = [];

    /// <summary>Records where a peer's log ends.</summary>
    public void Report(PeerMessage.Probe probe, TimeSpan now) => _reports[probe.From] = (probe.LastTerm, probe.LastIndex, now);

    /// <summary>Whether this member may support a candidate, itself included, whose log ends like this.</summary>
    public bool Allows(RaftState s, long lastIndex, long lastTerm)
    {
        var validFor = ReportTimeouts * electionTimeout;
        var lacksReport = s.Configuration.Voters.Any(voter => voter != s.Id && !_reports.ContainsKey(voter));
        var isWaiting = s.Now - startedAt < validFor && (Membership.HasUnappliedChange(s) || lacksReport);
        var knowsLongerLog = _reports.Values.Any(report =>
            s.Now - report.At < validFor && (report.Term, report.Index).CompareTo((lastTerm, lastIndex)) > 0);
        return !isWaiting && !knowsLongerLog;
    }

    /// <summary>The member leads, has caught up with a leader, or has waited long enough.</summary>
    public bool IsOver(RaftState s) => s.Role == RaftRole.Leader
        || (s.VerifiedIndex > 0 && s.Log.TermAt(s.VerifiedIndex) == s.Term)
        || s.Now - startedAt >= GuardTimeouts * electionTimeout;
}
