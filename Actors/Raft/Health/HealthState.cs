namespace ActorEtcd.Raft.Health;

/// <summary>What a member observes about its own disk and links. It steers leadership, flow control and clients, but never safety.</summary>
internal sealed class HealthState(RaftSettings settings, PersistPipeline writes)
{
    private TimeSpan _nextReportAt;

    public DiskMonitor Disk { get; } = new(settings, writes);

    public LinkMonitor Links { get; } = new(settings);

    public SilenceMonitor Silence { get; } = new(settings);

    public Detour Detour { get; } = new(settings);

    public PriorityClaim Priority { get; } = new(settings);

    public OutageMonitor Outage { get; } = new();

    public bool IsStopping { get; set; }

    /// <summary>Kept current only at a member with an arbiter.</summary>
    public bool IsDiskFull { get; set; }

    /// <summary>Until then, this member leads by an operator's choice, which overrides priorities.</summary>
    public TimeSpan ChosenUntil { get; set; }

    /// <summary>
    /// Whether a follower asks for entries ahead of its disk. Without this limit, they would fill its heap while the
    /// disk hangs. One more window may be under way when it stops asking.
    /// </summary>
    public static bool HasRoom(RaftState s) => s.Persist.Bytes < s.Settings.InFlightBytesMax;

    public DiskHealth DiskAt(TimeSpan now)
        => Disk.IsStalled(now) ? DiskHealth.Stalled : Disk.Sustained(now) >= settings.SlowFlush ? DiskHealth.Slow : DiskHealth.Healthy;

    /// <summary>Null if one was made lately, because read rounds cause thousands of heartbeats per second.</summary>
    public FollowerReport? NextReport(RaftState s) => s.Now < _nextReportAt ? null : Report(s);

    private FollowerReport Report(RaftState s)
    {
        _nextReportAt = s.Now + (settings.HeartbeatInterval / 2);
        var hasWholeLog = s.Recovery is null && s.Install is null;
        var keepsUpWithApply = s.Log.CommitIndex - s.Log.AppliedIndex <= settings.UnappliedEntriesMax;
        var keepsUp = !Disk.IsStalled(s.Now) && keepsUpWithApply && !s.Flow.Window.IsDownToReserve;
        var canLead = !IsStopping && hasWholeLog && keepsUp;

        // Probes to the leader can wait behind entries, so under load that link would look broken, and this member
        // unfit to take over. It is left out, because the report's arrival proves that it works.
        var unreached = s.Configuration.Voters
            .RemoveAll(id => id == s.Id || id == s.Leader || Links.IsSteady(id, s.Now));
        var received = !writes.IsIdle && HasRoom(s) ? s.VerifiedIndex : 0;
        return new FollowerReport(canLead, unreached.Length, Disk.Worst(s.Now), Priority.At(s.Now), received)
        {
            UnreachedSet = unreached.Sum(id => FollowerReport.BitOf(s.Configuration, id)),
            ReachesLeaderless = Detour.ReachesLeaderless(s),
            Arbiter = s.Pair.Report,
            Window = s.Flow.Offered,
            StageTime = s.Flow.StageTime,
        };
    }
}
