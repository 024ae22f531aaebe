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

        // A leader notices the loss of its quorum only after an election timeout.
        var lost = voters.Count(voter => !voter.Responds && cluster.Leader?.Reaches(voter) == false);
        if (!cluster.HasLeader || voters.Count - lost < quorum)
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

    private static Finding NoQuorum(ClusterReport cluster)
    {
        var responding = cluster.Voters.Count(static voter => voter.Responds);
        MemberReport[] emptied =
            [.. cluster.Voters.Where(static one => one.Value("actor_etcd_started_in_log_recovery") == 1)];
        var losses = emptied.Length > 0 ? $"; {Names(emptied)} started in log recovery" : "";
        return new(
            Cause.NoQuorum,
            [],
            "The members that respond have no quorum, and accept no writes.",
            $"responding voters: {responding} of {cluster.Voters.Count}; the quorum is {cluster.Quorum}{losses}",
            $"Start or reconnect the voters. If a quorum is gone for good, {Remedies.Recover}");
    }
}
