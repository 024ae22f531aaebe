using static ActorEtcd.Host.Server.Diagnosis.Cause;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Which findings need no repair of their own, because an earlier one explains them.</summary>
internal static class Effects
{
    private static readonly string[] SignsOfWrites = ["of requests", "of Put", "of Txn"];

    public static bool Explains(this Finding cause, Finding effect, MemberReport? leader)
    {
        // A flood, the leader's fault and the loss of the quorum reach all members.
        var reaches = cause.Cause.Severity() == Verdict.NotServing || cause.Cause == Load
            || cause.Members.Any(one => one == leader || effect.Members.Count == 0 || effect.IsAbout(one));
        return reaches && effect.Cause switch
        {
            NoResponse or PeerCertificate or CutOff or LinkDown or PeerUrl
                => cause.Cause is CertificateExpired or PeerFlags or PeerCertificate or OtherCluster,
            SlowDisk or SlowFsyncs => cause.Cause is SlowDisk or StalledDisk
                || (cause.Cause == Load && SignsOfWrites.Any(cause.Evidence.Contains)),
            Backlog or Paused or SlowLink => cause.Cause is (>= StalledDisk and <= Backlog) or Paused,
            Refusals => cause.Cause is Load or OpenFiles,
            NoDiskSpace => cause.Cause == FullDisk,
            NoSpace => cause.Cause is Quota or MemoryQuota,
            Failures when effect.Row != FindingRow.Timeouts => cause.Cause.Severity() == Verdict.NotServing,
            NoQuorum or WritesStalled or NoLeader or Lagging or NotReady or Pair or NoTolerance or Flapping or Outage
                or Elections or NoReads or ReadFails or Failures or Slow or LostLeases
                => cause.Cause is CertificateExpired or (>= PeerFlags and <= Corrupt)
                    or (>= NoLeader and <= NotReady) or Restarted or RestartLoop,
            _ => false,
        };
    }
}
