using ActorEtcd.Raft.Health;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>What the faults of members and links leave of the quorum.</summary>
internal static class QuorumFindings
{
    private const string Pending = "etcd_server_proposals_pending";

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        var (voters, quorum) = (cluster.Voters, cluster.Quorum);
        if (!cluster.HasQuorum)
        {
            yield return NoQuorum(cluster);
            yield break;
        }

        var stall = cluster.Leader is { } leader
            && (leader.Value("actor_etcd_writes_stalled") == 1 || leader.Reports(StallMonitor.Problem))
                ? $"the leader {leader.Name} has applied none for several seconds"
            : cluster.Responding.FirstOrDefault(IsStuck) is { } stuck && HasCommittedNothing(cluster)
                ? $"proposals wait at {stuck.Name}, and none was committed between two samples"
            : null;
        if (stall is not null)
        {
            yield return new(Cause.WritesStalled, [], "Writes are stalled.", stall);
        }

        MemberReport[] running = [.. voters.Where(voter => voter.Responds || cluster.PeersReach(voter))];
        MemberReport[] full = [.. running.Where(ConditionFindings.HasFullDisk)];
        if (full.Length > 0 && running.Length - full.Length < quorum)
        {
            var evidence = $"the quorum needs the full disk of {Names(full)}";
            yield return new(Cause.NoDiskSpace, [], "The cluster rejects puts.", evidence);
        }

        var ready = running.Count(voter => cluster.ReadinessOf(voter) is not { Ready: false });
        if (ready < voters.Count && ready <= quorum && voters.Count > 1)
        {
            yield return new(
                Cause.NoTolerance,
                [],
                "The cluster cannot tolerate another failure.",
                ready == quorum
                    ? $"ready voters: {ready} of {voters.Count}; the quorum is {quorum}"
                    : $"it has a leader, but {voters.Count - ready} of {voters.Count} voters are down, behind or not "
                        + "reached by all their peers");
        }
    }

    public static Finding SplitBrain(ClusterReport cluster) => new(
        Cause.SplitBrain,
        cluster.Responding,
        "Members of this cluster have separate quorums, and each side can accept writes.",
        string.Join("; ", cluster.Sides.Select(Describe)));

    /// <summary>Whether so many voters have left their listed peer URLs that the list cannot be changed.</summary>
    public static bool HasMoved(ClusterReport cluster) => !cluster.HasQuorum
        && cluster.Voters.Count(static one => one.Value(LinkFindings.FlagsMetric) != 1) < cluster.Quorum;

    /// <summary>Whether so many voters have lost data that their recovery never ends.</summary>
    public static bool HasLostData(ClusterReport cluster)
        => !cluster.HasLeader && cluster.Voters.Count(IsRecovering) >= cluster.Quorum;

    private static bool IsRecovering(MemberReport member)
        => member.Metrics?.Value(ConditionFindings.Sick, "reason", "recovering") == 1;

    // ActorEtcd says so itself.
    private static bool IsStuck(MemberReport member) => !member.IsActorEtcd && member.HasLeader
        && member.Value(Pending) > 0 && member.Earlier?.Value(Pending) > 0;

    private static bool HasCommittedNothing(ClusterReport cluster)
        => cluster.Responding.All(static member => member.Growth("etcd_server_proposals_committed_total") == 0);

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
        var evidence = $"responding voters: {responding} of {cluster.Voters.Count}; the quorum is {cluster.Quorum}";

        // One member of a pair can continue alone.
        var enough = PairFindings.StateOf(cluster) is null ? cluster.Quorum : 1;
        MemberReport[] unasked = [.. cluster.Voters.Where(static voter => !voter.Responds && !voter.IsAsked)];
        if (unasked.Length >= enough)
        {
            var summary = $"The members that respond have no quorum, but {Names(unasked)} may serve without them.";
            return new(FindingRow.UnaskedQuorum, [], summary, evidence);
        }

        // Even a refused connection may come from a firewall.
        MemberReport[] unseen = [.. cluster.Voters.Where(static voter => !voter.Responds)];
        var way = HasLostData(cluster) ? FindingRow.LostQuorum
            : HasMoved(cluster) ? FindingRow.MovedQuorum
            : responding - cluster.Voters.Count(IsRecovering) >= cluster.Quorum ? FindingRow.QuorumApart
            : Cause.NoQuorum;
        var row = way with { Cause = Cause.NoQuorum };
        return new(row, [], "The members that respond have no quorum, and accept no writes.", evidence)
        {
            Next = unseen.Length >= enough && way != FindingRow.QuorumApart
                ? $"First run 'actor-etcd diagnose' beside {Names(unseen)}, which may serve behind a broken network. "
                : "",
        };
    }
}
