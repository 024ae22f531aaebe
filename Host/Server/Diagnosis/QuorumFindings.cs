using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>What the faults of members and links leave of the quorum.</summary>
internal static class QuorumFindings
{
    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        var (voters, quorum) = (cluster.Voters, cluster.Quorum);
        if (!cluster.HasQuorum)
        {
            yield return NoQuorum(cluster);
            yield break;
        }

        if (cluster.Leader is { } leader
            && (leader.Value("actor_etcd_writes_stalled") == 1 || leader.Reports(StallMonitor.Problem)))
        {
            yield return new(
                Cause.WritesStalled,
                [],
                "Writes are stalled.",
                $"the leader {leader.Name} has applied none for several seconds",
                "Check the disks of all members: docs/operating/sick-members.md#a-hung-disk");
        }

        MemberReport[] running = [.. voters.Where(voter => voter.Responds || cluster.PeersReach(voter))];
        MemberReport[] full = [.. running.Where(ConditionFindings.HasFullDisk)];
        if (full.Length > 0 && running.Length - full.Length < quorum)
        {
            yield return new(
                Cause.NoDiskSpace,
                [],
                "The cluster rejects puts.",
                $"the quorum needs the full disk of {Names(full)}",
                "Free space, or enlarge the volume: docs/operating/space.md#free-space");
        }

        var ready = running.Count(voter => cluster.ReadinessOf(voter) is not { Ready: false });
        if (ready < voters.Count && ready <= quorum && voters.Count > 1)
        {
            yield return new(
                Cause.NoTolerance,
                [],
                "The cluster cannot tolerate another failure.",
                $"ready voters: {ready} of {voters.Count}; the quorum is {quorum}",
                "Stop no member until 'etcdctl member safe-to-stop NAME --wait 60s' allows it.");
        }
    }

    public static Finding SplitBrain(ClusterReport cluster) => new(
        Cause.SplitBrain,
        cluster.Responding,
        "Members of this cluster have separate quorums, and each side can accept writes.",
        string.Join("; ", cluster.Sides.Select(Describe)),
        "Stop the clients. Remove no member and delete no data directory until you have chosen a side: "
            + "docs/operating/recovery.md#choose-a-history");

    private static string Describe(ClusterReport.Side side)
    {
        var leader = side.Responding.FirstOrDefault(static member => member.Leads);
        var members = side.Responding.Select(static member => $"{member.Name} at {member.Endpoint}");
        return $"one side is {string.Join(", ", members)}, with the member list {Names(side.Listed)}"
            + (leader is null ? "" : $", led by {leader.Name}");
    }

    private static Finding NoQuorum(ClusterReport cluster)
    {
        var responding = cluster.Voters.Count(static voter => voter.Responds);
        MemberReport[] emptied =
            [.. cluster.Voters.Where(static one => one.Value("actor_etcd_started_in_log_recovery") == 1)];
        var losses = emptied.Length > 0 ? $"; {Names(emptied)} started in log recovery" : "";
        var evidence = $"responding voters: {responding} of {cluster.Voters.Count}; the quorum is {cluster.Quorum}";

        // One member of a pair can continue alone.
        var enough = PairFindings.StateOf(cluster) is null ? cluster.Quorum : 1;
        MemberReport[] unasked = [.. cluster.Voters.Where(static voter => !voter.Responds && !voter.IsAsked)];
        if (unasked.Length >= enough)
        {
            return new(
                Cause.Unknown,
                [],
                $"The members that respond have no quorum, but {Names(unasked)} may serve without them.",
                evidence,
                "Change nothing before you have asked all members: docs/reference/diagnose.md#what-it-asks");
        }

        // Even a refused connection may come from a firewall.
        MemberReport[] unseen = [.. cluster.Voters.Where(static voter => !voter.Responds)];
        var caution = unseen.Length >= enough
            ? $"First run this command beside {Names(unseen)}, which may serve behind a broken network. "
            : "";
        return new(
            Cause.NoQuorum,
            [],
            "The members that respond have no quorum, and accept no writes.",
            evidence + losses,
            $"{caution}Start or reconnect the voters. If a quorum is gone for good, {Remedies.Recover}");
    }
}
