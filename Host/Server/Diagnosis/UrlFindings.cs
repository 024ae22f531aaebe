using System.Net;
using ActorEtcd.Host.Client.EtcdClient;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Members that respond, but that a client does not find if it takes its endpoints from the list.</summary>
internal static class UrlFindings
{
    private const string Hidden = $"The member list does not lead to {Who} for clients";

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        // A tunnel or NAT hides all advertised URLs. If one of them works, the caller is where the clients are.
        var isAmongClients = cluster.Responding.Any(static member => member.Dial is { Error: null });
        foreach (var member in cluster.Responding)
        {
            bool Misleads(string url) => (IsLocal(url) && !IsLocal(member.Endpoint)) || IsOfPeers(cluster, url);

            var responds = $"it responds at {member.Endpoint}";
            if (cluster.Members.Count > 1 && member.Listed is { ClientURLs: [_, ..] urls } && urls.All(Misleads))
            {
                var evidence = $"{responds}, but advertises only {string.Join(',', urls)}";
                yield return new(Cause.ClientUrl, [member], $"{Hidden} on other hosts.", evidence);
            }
            else if (member.Dial?.Error is { } error)
            {
                var cause = isAmongClients ? Cause.ClientUrl : Cause.DeadUrls;
                yield return new(cause, [member], $"{Hidden} on this host.", $"{responds}, but not at {error}");
            }
        }
    }

    /// <summary>Whether a member is listed with this address for its peers, where no client is served.</summary>
    private static bool IsOfPeers(ClusterReport cluster, string url)
        => ClientEndpoint.TryParse(url)?.Address is { } address && cluster.Members.Any(
            one => one.Listed?.PeerURLs.Any(peer => address.Equals(ClientEndpoint.TryParse(peer)?.Address)) == true);

    /// <summary>Whether the URL leads each caller to its own host.</summary>
    private static bool IsLocal(string url) => ClientEndpoint.TryParse(url) is { } endpoint
        && (endpoint.Host is "localhost" or "0.0.0.0" or "::"
            || (endpoint.Address is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address)));
}
