using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Why two members with an arbiter would not survive the loss of one.</summary>
internal static class PairFindings
{
    private const string Gauge = "actor_etcd_pair_reason";
    private const string SameArbiter = "Give both members the same --arbiter";
    private const string Reconnect = "Start or reconnect the other member";

    /// <summary>Causes come before their effects.</summary>
    private static readonly Problem[] Problems =
    [
        new(PairReason.HeldHere, Cause.Pair, "continues alone", "Keep it running, and bring the other member back"),
        new(PairReason.AwaitsHolder, Cause.Pair, "waits for the member that continued alone", Reconnect),
        new(PairReason.HeldByPeer, Cause.Pair, "has not been readmitted yet", "Wait until it has caught up"),
        new(PairReason.NotConfigured, Cause.Arbiter, "has no arbiter setting", SameArbiter),
        new(PairReason.PeerNotConfigured, Cause.Arbiter, "is the only member with an arbiter", SameArbiter),
        new(PairReason.ArbiterFails, Cause.Arbiter, "cannot use the arbiter",
            "Check the arbiter, and stop neither member"),
        new(PairReason.RecordMissing, Cause.Arbiter, "finds no record at the arbiter", SameArbiter),
        new(PairReason.Outdated, Cause.Pair, "has older data than the record demands", Reconnect),
        new(PairReason.NoLeader, Cause.Pair, "waits for the other member", Reconnect),
        new(PairReason.PeerNotReady, Cause.Pair, "has a peer that is not ready", "Read the log of that peer"),
        new(PairReason.PeerReplaced, Cause.Pair, "and its peer do not accept each other", "Read its log"),
        new(PairReason.PeerBlocked, Cause.Pair, "has a peer that has not read an open record",
            "Read the log of that peer"),
        new(PairReason.RecordNotOpen, Cause.Pair, "waits for the record to open", "Keep both members running"),
    ];

    /// <returns>protected, alone, unprotected or unknown; null unless the cluster is a pair with an arbiter.</returns>
    public static string? StateOf(ClusterReport cluster)
    {
        if (Problems.FirstOrDefault(problem => Reporters(cluster, problem.Reason).Length > 0) is { } first)
        {
            return new PairStatus(first.Reason, MemberId.None, Failure: null).Protection.Label();
        }

        return Reporters(cluster, PairReason.RecordOpen).Length switch
        {
            0 => null,
            1 => "unknown",
            _ => Protection.Protected.Label(),
        };
    }

    public static IEnumerable<Finding> Of(ClusterReport cluster) => (
        from problem in Problems
        let reporters = Reporters(cluster, problem.Reason)
        where reporters.Length > 0
        select new Finding(
            problem.Cause,
            reporters,
            $"{reporters[0].Name} {problem.Phrase}.",
            $"{Gauge} is {problem.Reason.Label()} at {Wording.Names(reporters)}{Details(reporters[0])}",
            $"{problem.Next}: docs/operating/arbiter.md")).DistinctBy(static finding => finding.Cause);

    public static bool ContinuesAlone(MemberReport member)
        => member.Metrics?.Value(Gauge, "reason", PairReason.HeldHere.Label()) == 1;

    private static string Details(MemberReport member) => member.Readiness?.Pair is { } pair ? $"; {pair.Reason}" : "";

    private static MemberReport[] Reporters(ClusterReport cluster, PairReason reason) => cluster.Voters.Count == 2
        ? [.. cluster.Voters.Where(voter => voter.Metrics?.Value(Gauge, "reason", reason.Label()) == 1)]
        : [];

    private sealed record Problem(PairReason Reason, Cause Cause, string Phrase, string Next);
}
