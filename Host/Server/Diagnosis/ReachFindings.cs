using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Members that could not be asked, and endpoints that are no members.</summary>
internal static class ReachFindings
{
    private const string CheckAccess = "Check the endpoints, the credentials and the network from here: "
        + "docs/reference/diagnose.md#what-it-asks";

    public static Finding NoResponse(ClusterReport cluster) => new(
        Cause.NoResponse,
        cluster.Members,
        "No member responds.",
        string.Join("; ", cluster.Members.Select(static member => member.Error)),
        "Check the endpoints and certificates. If they are right, read the members' logs: docs/operating/recovery.md");

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        foreach (var endpoint in cluster.Strangers)
        {
            yield return new(
                Cause.OtherCluster,
                [],
                $"{endpoint} is no member of this cluster.",
                "it responds with another cluster id, or with a member id that is not listed",
                "Compare the endpoints with 'etcdctl endpoint status -w json'.");
        }

        foreach (var member in cluster.Members)
        {
            if (!member.Responds)
            {
                yield return Silent(cluster, member);
            }
            else if (member.Error.Length > 0)
            {
                yield return new(
                    Cause.Unknown, [member], $"{member.Name} is known only in part.", member.Error, CheckAccess);
            }
        }
    }

    private static Finding Silent(ClusterReport cluster, MemberReport member)
    {
        var summary = $"{member.Name} is unreachable.";
        if (member.Listed is { Name: "" })
        {
            return new(
                Cause.Unreachable,
                [member],
                summary,
                $"it was added at {string.Join(',', member.Listed.PeerURLs)}, and has not joined yet",
                "Start it with --initial-cluster-state existing, or remove it: docs/operating/cluster.md#add-a-member");
        }

        if (cluster.PeersReach(member))
        {
            return new(Cause.Unknown, [member], summary, $"{member.Error}; its peers reach it", CheckAccess);
        }

        MemberReport[] witnesses = [.. cluster.Responding.Where(peer => peer.Reaches(member) == false)];
        return new(
            Cause.Unreachable,
            [member],
            summary,
            witnesses.Length == 0 ? member.Error : $"{member.Error}; {Names(witnesses)} cannot reach it either",
            "Read its log, and start it. If its machine is lost: docs/operating/cluster.md#replace-a-dead-member");
    }
}
