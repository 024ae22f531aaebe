using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Member.Transport;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Members that could not be asked, and endpoints that are no members.</summary>
internal static class ReachFindings
{
    /// <summary>What can be said if no member has responded itself.</summary>
    public static IEnumerable<Finding> WithoutMembers(ClusterReport cluster)
    {
        if (cluster.Proxies.Count > 0)
        {
            return cluster.Proxies.Select(static proxy => proxy.Read?.Error is { } error
                ? new(Cause.NoReads, [], $"The proxy or balancer {proxy.Endpoint} serves no reads.", error)
                : new Finding(
                    Cause.Proxy,
                    [],
                    $"{proxy.Endpoint} is a proxy or a balancer, and no member was reached directly.",
                    $"it passes on the responses of others{(proxy.Read is null ? "" : "; it responds to reads")}"));
        }

        // A server that completes or refuses a handshake runs. Only an expired certificate fails every client.
        var errors = string.Join("; ", cluster.Members.Select(static member => member.Error));
        return cluster.Members.Any(static one => TlsFailure.IsRefusal(one.Error) && !ExpiryFindings.Silences(one))
            ? [new(Cause.Handshake, [], "TLS fails between this command and the endpoints.", errors)]
            : [new(Cause.NoResponse, cluster.Members, "No member responds.", errors) { Next = HintFor(errors) }];
    }

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        foreach (var stranger in cluster.Strangers)
        {
            yield return Strange(stranger);
        }

        foreach (var proxy in cluster.Proxies.Where(static proxy => proxy.Read?.Error is not null))
        {
            yield return new(
                Cause.ReadFails, [], $"The proxy or balancer {proxy.Endpoint} serves no reads.", proxy.Read!.Error!);
        }

        // A silent member may be behind any silent endpoint, and has a finding of its own.
        if (cluster.EndpointErrors.Count > 0 && cluster.Members.All(static member => member.Responds))
        {
            var errors = string.Join("; ", cluster.EndpointErrors);
            yield return new(FindingRow.DeadEndpoint, [], "Not every endpoint leads to a member.", errors);
        }

        bool IsExplained(MemberReport member)
            => ExpiryFindings.Silences(member) || cluster.Strangers.Any(stranger => stranger.ListedAs == member);

        foreach (var member in cluster.Members.Where(member => !IsExplained(member)))
        {
            if (!member.Responds || (member.HasFallenSilent && IsLostByPeers(cluster, member)))
            {
                yield return Silent(cluster, member);
            }
            else if (member.Error.Length > 0)
            {
                yield return new(Cause.Unknown, [member], $"{Who} is known only in part.", member.Error);
            }
        }
    }

    private static bool IsLostByPeers(ClusterReport cluster, MemberReport member)
        => !cluster.PeersReach(member) && cluster.Responding.Any(peer => peer.Reaches(member) == false);

    private static string HintFor(string error)
        => error.Contains("closed the connection", StringComparison.Ordinal)
            || error.Contains("reset by peer", StringComparison.Ordinal)
            ? "A server accepts the connection and closes it. A member does that at its limit of connections, and logs "
                + "the client that it refuses. A balancer does it if it reaches no member. "
            : "";

    private static Finding Strange(ClusterReport.Stranger stranger)
    {
        var summary = $"{stranger.Endpoint} is no member of this cluster.";
        return stranger switch
        {
            { HasItsId: true, ListedAs: { } member } => new(
                FindingRow.OtherClusterId,
                [member],
                $"{Who} has another cluster id than its peers, so they refuse each other.",
                $"{stranger.Endpoint} responds with its member id, but for another cluster"),
            { ListedAs: { } member } => new(
                Cause.OtherCluster,
                [member],
                $"The host of {Who} serves another cluster, so clients may write to two.",
                $"the other members list {stranger.Endpoint} as {member.Name}, but it responds for another cluster"),
            { IsRelated: true } => new(
                Cause.OtherCluster,
                [],
                summary,
                "it responds as a member, but is not listed, or another process has its member id"),
            _ => new(
                FindingRow.UnrelatedEndpoint, [], summary, "it has another cluster id, or knows none of these members"),
        };
    }

    private static Finding Silent(ClusterReport cluster, MemberReport member)
    {
        var summary = $"{Who} is unreachable.";
        if (member.Listed is { Name: "" })
        {
            var evidence = $"it was added at {string.Join(',', member.Listed.PeerURLs)}, and has not joined yet";
            return new(FindingRow.NotJoined, [member], summary, evidence);
        }

        // Peers without a quorum may be the ones that are cut off.
        MemberReport[] witnesses = [.. cluster.Responding.Where(peer => peer.Reaches(member) == false)];
        var isReached = cluster.PeersReach(member);
        var isMissed = cluster.HasQuorum && !isReached && witnesses.Any(static peer => peer.HasLeader);
        if (!member.IsAsked && !isMissed)
        {
            return new(Cause.Unknown, [member], $"{Who} was not asked.", member.Error);
        }

        if (TlsFailure.IsRefusal(member.Error))
        {
            return new(Cause.Handshake, [member], $"TLS fails between this command and {Who}.", member.Error);
        }

        if (isReached && cluster.ReadinessOf(member)?.Problem == MemberReadiness.Silent)
        {
            return new(
                FindingRow.AcceptsNothing,
                [member],
                $"{Who} keeps its links, but responds to no new connection.",
                $"{member.Error}; new calls of its peers get no response either");
        }

        var errors = member.Error.Split("; ");
        if (isReached)
        {
            summary = $"{Who} runs, but does not respond at its client URL.";
            var apart = new Finding(Cause.Unknown, [member], summary, $"{member.Error}; its peers reach it")
            {
                Next = HintFor(member.Error) is { Length: > 0 } hint
                    ? hint
                    : "Check its '--listen-client-urls', '--advertise-client-urls' and limit of open files. ",
            };
            return errors.All(IsRefused) ? apart.ExplainedBy(FindingRow.ClientPortClosed)
                : errors.All(IsUnanswered) ? apart.ExplainedBy(FindingRow.ClientPortSilent)
                : apart;
        }

        var either = member.IsAsked ? " either" : "";
        var missed = witnesses.Length == 0 ? "" : $"; {Names(witnesses)} cannot reach it{either}";
        var finding = new Finding(Cause.Unreachable, [member], summary, member.Error + missed);

        // The caller's own path may be at fault, so the dials of the peer port must agree, as far as they are known.
        string[] dials =
        [
            .. member.IsAsked ? errors : [],
            .. witnesses.Select(peer => LinkFindings.LastFailedDial(peer, member)?.Text).OfType<string>(),
        ];
        return dials.Length == 0 ? finding
            : dials.All(IsRefused) ? finding.ExplainedBy(FindingRow.Exited)
            : dials.All(IsUnanswered) ? finding.ExplainedBy(FindingRow.HostSilent)
            : finding;
    }

    private static bool IsRefused(string error) => error.Contains("Connection refused", StringComparison.Ordinal);

    private static bool IsUnanswered(string error)
        => ((string[])["timed out", "no response", "No route to host"])
            .Any(sign => error.Contains(sign, StringComparison.Ordinal));
}
