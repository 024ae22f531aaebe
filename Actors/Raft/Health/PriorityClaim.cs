namespace ActorEtcd.Raft.Health;

/// <summary>
/// Decides when a follower claims its leader priority: after a time without faults, which doubles whenever it is handed
/// the leadership. Otherwise a preferred member that fails under a leader's load would take over again and again, at
/// the cost of two elections each time. The member keeps this itself, because a leader's memory ends with its term.
/// </summary>
internal sealed class PriorityClaim(RaftSettings settings)
{
    private const int WaitPeriods = 10;
    private const int DoublingsMax = 6;
    private const int ForgetPeriods = 3600;

    private TimeSpan _faultAt;
    private TimeSpan _tookOverAt;
    private int _takeovers;

    /// <summary>The member has started, a link has come back, or its disk is slow.</summary>
    public void Restart(TimeSpan now) => _faultAt = now;

    public void TookOver(TimeSpan now) => (_takeovers, _tookOverAt, _faultAt) = (Math.Min(TakeoversAt(now) + 1, DoublingsMax), now, now);

    public int At(TimeSpan now) => now - _faultAt >= (WaitPeriods << TakeoversAt(now)) * settings.HealthPeriod ? settings.LeaderPriority : 0;

    private int TakeoversAt(TimeSpan now) => now - _tookOverAt < ForgetPeriods * settings.HealthPeriod ? _takeovers : 0;
}
