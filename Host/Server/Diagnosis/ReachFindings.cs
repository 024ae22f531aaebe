using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Members that could not be asked, and endpoints that are no members.</summary>
internal static class ReachFindings
{
    private const string CheckAccess = "Check the endpoints, the credentials and the network from here: "
        + "docs/reference/diagnose.md#what-it-asks";

    private const string AddEndpoints =
        "Give the client URLs of all members with --endpoints: docs/reference/diagnose.md#what-it-asks";

    public static Finding NoResponse(ClusterReport cluster) => new(
        Cause.NoResponse,
        cluster.Members,
        "No member responds.",
        string.Join("; ", cluster.Members.Select(static member => member.Error)),
        "Check the endpoints and certificates. If they are right, read the members' logs: docs/operating/recovery.md");

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        foreach (var (endpoint, isRelated) in cluster.Strangers)
        {
            var summary = $"{endpoint} is no member of this cluster.";
            yield return isRelated
                ? new(
                    Cause.OtherCluster,
                    [],
                    summary,
                    "it responds as a member, but is not listed, or another process has its member id",
                    "It was removed or copied, or a listed member was forced. Delete no data directory until you know "
                        + "which has the wanted data: docs/operating/recovery.md#choose-a-history")
                : new(
                    Cause.OtherCluster,
                    [],
                    summary,
                    "it responds with another cluster id, or knows none of these members",
                    "Compare the endpoints with 'etcdctl endpoint status -w json'.");
        }

        foreach (var member in cluster.Members.Where(static member => !ExpiryFindings.Silences(member)))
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
                $"Start it with --initial-cluster-state existing{(cluster.HasQuorum ? ", or remove it" : "")}: "
                    + "docs/operating/cluster.md#add-a-member");
        }

        // Peers without a quorum may be the ones that are cut off.
        MemberReport[] witnesses = [.. cluster.Responding.Where(peer => peer.Reaches(member) == false)];
        var isReached = cluster.PeersReach(member);
        var isMissed = cluster.HasQuorum && !isReached && witnesses.Any(static peer => peer.HasLeader);
        if (!member.IsAsked && !isMissed)
        {
            return new(Cause.Unknown, [member], $"{member.Name} was not asked.", member.Error, AddEndpoints);
        }

        if (isReached)
        {
            return new(Cause.Unknown, [member], summary, $"{member.Error}; its peers reach it", CheckAccess);
        }

        var either = member.IsAsked ? " either" : "";
        return new(
            Cause.Unreachable,
            [member],
            summary,
            witnesses.Length == 0 ? member.Error : $"{member.Error}; {Names(witnesses)} cannot reach it{either}",
            "Read its log, and start it. If its machine is lost: docs/operating/cluster.md#replace-a-dead-member");
    }
}
