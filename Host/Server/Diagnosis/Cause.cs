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
    OtherCluster,
    Unreachable,
    FullDisk,
    StalledDisk,
    SlowDisk,
    CutOff,
    LinkDown,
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
    NoSpace,
    NoLeader,
    Lagging,
    NotReady,
    Pair,
    NoTolerance,
    Unknown,
    StandbyDiverged,
    StandbyLoading,
    StandbyPromoting,
    StandbyBehind,
    BackupIncident,
    BackupBehind,
    BackupMissing,
    PrefixQuota,
    AuthFile,
    CertificateExpiring,
    NoFsync,
    MixedReleases,
}
