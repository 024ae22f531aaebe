namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>
/// The kinds of findings, in the order in which they are listed: each can cause only later ones. Scripts see their
/// names in snake case.
/// </summary>
internal enum Cause
{
    SplitBrain,
    CertificateExpired,
    NoResponse,
    Handshake,
    Proxy,
    PeerFlags,
    PeerCertificate,
    OtherCluster,
    Unreachable,
    FullDisk,
    StalledDisk,
    Throttled,
    Load,
    SlowDisk,
    SlowFsyncs,
    Backlog,
    CutOff,
    LinkDown,
    Paused,
    SlowLink,
    Arbiter,
    Recovering,
    NoQuorum,
    WritesStalled,
    NoDiskSpace,
    Corrupt,
    Fenced,
    Quota,
    MemoryQuota,
    PrefixQuota,
    OpenFiles,
    NoSpace,
    NoLeader,
    Lagging,
    PeerUrl,
    NotReady,
    Pair,
    NoTolerance,
    Restarted,
    RestartLoop,
    Flapping,
    Refusals,
    ClientUrl,
    Errors,
    LostLog,
    Outage,
    Elections,
    NoReads,
    ReadFails,
    Failures,
    Slow,
    LostLeases,
    IdleTimeout,
    Unknown,
    StandbyDiverged,
    StandbyLoading,
    StandbyPromoting,
    StandbyBehind,
    BackupIncident,
    BackupBehind,
    BackupMissing,
    AuthFile,
    CertificateExpiring,
    Clock,
    NoFsync,
    MixedReleases,
    LargeResponses,
    AbandonedLeases,
    LockWaits,
    Rejections,
    RareFailures,
    DeadUrls,
}

internal static class Causes
{
    /// <summary>Whether a member cannot tell it from ordinary use, so that it is shown beside the verdict.</summary>
    public static bool IsNote(this Cause cause) => cause >= Cause.LargeResponses;

    public static Verdict Severity(this Cause cause) => cause is Cause.SplitBrain or Cause.NoResponse or Cause.NoSpace
        or (>= Cause.NoQuorum and <= Cause.Fenced) or Cause.NoReads
        or (>= Cause.StandbyDiverged and <= Cause.StandbyPromoting)
        ? Verdict.NotServing
        : cause.IsNote() ? Verdict.Healthy : Verdict.AtRisk;
}
