using ActorEtcd.Raft.Health;

namespace ActorEtcd.Raft;

/// <summary>
/// Elects a successor without waiting for the election timeout, once the transport reports that the leader's process is
/// gone or the <see cref="SilenceMonitor"/> suspects it. For one election timeout the member then uses short waits,
/// staggered by member id so that one candidate goes first.
/// <para>
/// The report can be false, because a firewall can reset connections to a running leader. It only starts a pre-vote, which members
/// that still hear the leader ignore, so the leader is replaced only if a quorum has lost it. Safety never depends on these timers.
/// </para>
/// </summary>
internal static class Failover
{
    /// <summary>The stagger between pre-candidates, as a fraction of the heartbeat interval.</summary>
    private const int StaggersPerHeartbeat = 10;

    /// <summary>
    /// One member can wrongly believe that the leader is gone. Without pre-votes it would begin a new term, and without
    /// check-quorum its peers would support it although they hear the leader. Either would depose a healthy leader.
    /// </summary>
    public static bool IsEnabled(RaftSettings settings) => settings.PreVote && settings.CheckQuorum;

    public static void Begin(RaftState s, List<RaftEffect> fx)
    {
        if (!IsEnabled(s.Settings))
        {
            return;
        }

        s.Failover = NewWindow(s);
        s.Leader = MemberId.None;
        s.ElectionDeadline = s.Now + (s.Failover.Rank * Stagger(s));
        Elections.OnTimeout(s, fx);
    }

    /// <summary>
    /// The successor that the leader names goes first. The short waits apply if that message is lost, or if another
    /// voter has received more entries.
    /// </summary>
    public static void OnLeaderRemoved(RaftState s, List<RaftEffect> fx)
    {
        s.Failover = IsEnabled(s.Settings) ? NewWindow(s) : null;
        Elections.BecomeFollower(s, MemberId.None, fx);
    }

    /// <summary>
    /// The suspect's return does not end the short waits. The winner of a pre-vote may still depose it, and then lose
    /// the election for lack of its newest entries.
    /// </summary>
    public static void EndIfReplaced(RaftState s)
        => s.Failover = !s.Leader.IsNone && s.Term > s.Failover?.Term ? null : s.Failover;

    /// <summary>The wait before the next election attempt; null outside a failover.</summary>
    public static TimeSpan? Wait(RaftState s) => Active(s) switch
    {
        null => null,

        // A pre-vote request is ignored by a peer that has not noticed the failure yet, and is cheap to repeat.
        var window when s.Role == RaftRole.PreCandidate => (2 + window.Rank) * Stagger(s),

        // A vote is in progress, which takes two fsyncs and two round trips.
        var window => (2 + window.Rank) * s.Settings.HeartbeatInterval,
    };

    /// <summary>
    /// Decides whether to grant an otherwise acceptable pre-vote. Two pre-candidates that granted each other's would split the vote,
    /// so with equal logs the lower id keeps going. A member that grants one postpones its own attempt.
    /// </summary>
    public static bool TryYield(RaftState s, PeerMessage.RequestPreVote m, List<RaftEffect> fx)
    {
        if (Active(s) is null || s.Role == RaftRole.Candidate)
        {
            return true;
        }

        var hasEqualLog = (m.LastIndex, m.LastTerm) == (s.Log.LastIndex, s.Log.LastTerm);
        if (s.Role == RaftRole.PreCandidate && hasEqualLog && s.Id.CompareTo(m.From) < 0)
        {
            return false;
        }

        Elections.BecomeFollower(s, MemberId.None, fx);
        return true;
    }

    private static FailoverWindow NewWindow(RaftState s) => new(
        s.Now + s.Settings.ElectionTimeout,
        Rank: s.Configuration.Voters.Count(id => id != s.Leader && id.CompareTo(s.Id) < 0)
            + (s.Flow.IsFarBehind ? s.Configuration.Voters.Length : 0),
        s.Term);

    private static FailoverWindow? Active(RaftState s) => s.Leader.IsNone && s.Now < s.Failover?.Until ? s.Failover : null;

    private static TimeSpan Stagger(RaftState s) => s.Settings.HeartbeatInterval / StaggersPerHeartbeat;
}

/// <summary>A failover in progress. <paramref name="Rank"/> is this member's position among the remaining voters, from 0.</summary>
internal sealed record FailoverWindow(TimeSpan Until, int Rank, long Term);
