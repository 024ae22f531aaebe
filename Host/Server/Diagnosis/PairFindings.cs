using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Why two members with an arbiter would not survive the loss of one.</summary>
internal static class PairFindings
{
    private const string Gauge = "actor_etcd_pair_reason";

    /// <summary>Causes come before their effects.</summary>
    private static readonly Sign[] Signs =
    [
        new(PairReason.HeldHere, Cause.Pair, "continues alone"),
        new(PairReason.AwaitsHolder, Cause.Pair, "waits for the member that continued alone"),
        new(PairReason.HeldByPeer, Cause.Pair, "has not been readmitted yet"),
        new(PairReason.NotConfigured, Cause.Arbiter, "has no arbiter setting"),
        new(PairReason.PeerNotConfigured, Cause.Arbiter, "is the only member with an arbiter"),
        new(PairReason.ArbiterFails, Cause.Arbiter, "cannot use the arbiter"),
        new(PairReason.RecordMissing, Cause.Arbiter, "finds no record at the arbiter"),
        new(PairReason.Outdated, Cause.Pair, "has older data than the record demands"),
        new(PairReason.NoLeader, Cause.Pair, "waits for the other member"),
        new(PairReason.PeerNotReady, Cause.Pair, "has a peer that is not ready"),
        new(PairReason.PeerReplaced, Cause.Pair, "and its peer do not accept each other"),
        new(PairReason.PeerBlocked, Cause.Pair, "has a peer that has not read an open record"),
        new(PairReason.RecordNotOpen, Cause.Pair, "waits for the record to open"),
    ];

    /// <returns>protected, alone, unprotected or unknown; null unless the cluster is a pair with an arbiter.</returns>
    public static string? StateOf(ClusterReport cluster)
    {
        if (Signs.FirstOrDefault(sign => Reporters(cluster, sign.Reason).Length > 0) is { } first)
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
        from sign in Signs
        let reporters = Reporters(cluster, sign.Reason)
        where reporters.Length > 0
        select new Finding(
            new(sign.Cause, Meaning: "", $"[{RemedyOf(sign.Reason)}](../operating/arbiter.md)"),
            reporters,
            $"{reporters[0].Name} {sign.Phrase}.",
            $"the reason is {sign.Reason.Label()} at {Wording.Names(reporters)}{Details(reporters[0])}"))
        .DistinctBy(static finding => finding.Cause);

    public static bool ContinuesAlone(MemberReport member)
        => member.Metrics?.Value(Gauge, "reason", PairReason.HeldHere.Label()) == 1;

    private static string RemedyOf(PairReason reason)
        => new PairStatus(reason, MemberId.None, Failure: null).ProblemWith("its peer").Remedy;

    private static string Details(MemberReport member) => member.Readiness?.Pair is { } pair ? $"; {pair.Reason}" : "";

    private static MemberReport[] Reporters(ClusterReport cluster, PairReason reason) => cluster.Voters.Count == 2
        ? [.. cluster.Voters.Where(voter => voter.Metrics?.Value(Gauge, "reason", reason.Label()) == 1)]
        : [];

    private sealed record Sign(PairReason Reason, Cause Cause, string Phrase);
}
