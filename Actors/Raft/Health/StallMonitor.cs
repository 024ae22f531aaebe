namespace ActorEtcd.Raft.Health;

/// <summary>
/// Notices that the log has entries of which none gets applied, whatever the cause. If a quorum's disks hang, the
/// leader stays and reads work, so nothing else shows that every write times out. The Raft actor is the only writer.
/// </summary>
internal sealed class StallMonitor
{
    public const string Problem = "no write has been applied for several seconds; check the disks of all members";

    /// <summary>The default request timeout, so that a write has failed before this is reported.</summary>
    private const int Periods = 7;

    private const long None = -1;

    private (long AppliedIndex, TimeSpan Since) _waiting = (None, default);
    private long _stalledAt = None;

    /// <summary>A stall ends with the next applied entry, without waiting for a check.</summary>
    public bool IsStalledAt(long appliedIndex) => Volatile.Read(ref _stalledAt) == appliedIndex;

    /// <returns>Whether a stall has just begun.</returns>
    public bool Check(RaftState s)
    {
        // A missing leader and a checkpoint's transfer are reported as such.
        var waits = !s.Leader.IsNone && s.Install is null && s.Log.LastIndex > s.Log.AppliedIndex;
        var applied = waits ? s.Log.AppliedIndex : None;
        _waiting = applied == _waiting.AppliedIndex ? _waiting : (applied, s.Now);
        var stalledAt = s.Now - _waiting.Since >= Periods * s.Settings.HealthPeriod ? applied : None;
        return Interlocked.Exchange(ref _stalledAt, stalledAt) != stalledAt && stalledAt != None;
    }
}
