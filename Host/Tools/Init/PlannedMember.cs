using System.Net;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>A member's name and address. Both are safe in paths, settings and shell commands without quoting.</summary>
/// <param name="Port">The client port; peers use the next one.</param>
internal sealed partial record PlannedMember(string Name, string Host, int Port)
{
    public string ClientUrl => UrlOf(Host, Port);

    public string PeerUrl => UrlOf(Host, Port + 1);

    public bool IsLoopback => Address is { } address ? IPAddress.IsLoopback(address) : Host == "localhost";

    private IPAddress? Address => IPAddress.TryParse(Host, out var address) ? address : null;

    private string ListenHost => Address is not null || IsLoopback ? Host : "0.0.0.0";

    /// <exception cref="ConfigException">The text is not <c>NAME=HOST[:PORT]</c>.</exception>
    public static PlannedMember Parse(string text)
    {
        if (Syntax().Match(text) is { Success: true } match
            && Uri.TryCreate($"tcp://{match.Groups["address"].Value}", UriKind.Absolute, out var url)
            && url.Port is not (0 or IPEndPoint.MaxPort)
            && url.HostNameType is UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6
            && url.IdnHost is not ("0.0.0.0" or "::"))
        {
            return new PlannedMember(match.Groups["name"].Value, url.IdnHost, url.Port < 0 ? 2379 : url.Port);
        }

        throw new ConfigException(
            $"invalid member \"{text}\": give NAME=HOST[:PORT] with an address that the others can reach, "
            + "such as m1=10.0.0.1, m1=db1.example.com or m1=[fd00::1]");
    }

    /// <summary>The member's <c>etcd.conf</c>.</summary>
    public string Settings(IEnumerable<PlannedMember> cluster, string token, string state)
    {
        // Peers check the source address against the certificate, and a host may have several.
        var gates = Address is not null && !IsLoopback ? "SetMemberLocalAddr=true" : "";
        return $"""
            # Read by actor-etcd.service. Any flag of 'actor-etcd --help' can be set: --some-flag is ETCD_SOME_FLAG.
            ETCD_NAME="{Name}"
            ETCD_DATA_DIR="/var/lib/etcd"
            ETCD_LISTEN_CLIENT_URLS="{UrlOf(ListenHost, Port)}"
            ETCD_ADVERTISE_CLIENT_URLS="{ClientUrl}"
            ETCD_LISTEN_PEER_URLS="{UrlOf(ListenHost, Port + 1)}"
            ETCD_INITIAL_ADVERTISE_PEER_URLS="{PeerUrl}"
            ETCD_FEATURE_GATES="{gates}"

            ETCD_INITIAL_CLUSTER="{string.Join(',', cluster.Select(static one => $"{one.Name}={one.PeerUrl}"))}"
            ETCD_INITIAL_CLUSTER_TOKEN="{token}"
            # With "existing", a member that has lost its disk recovers from its peers.
            ETCD_INITIAL_CLUSTER_STATE="{state}"

            ETCD_CERT_FILE="/etc/etcd/server.pem"
            ETCD_KEY_FILE="/etc/etcd/server-key.pem"
            ETCD_TRUSTED_CA_FILE="/etc/etcd/ca.pem"
            ETCD_CLIENT_CERT_AUTH="true"
            ETCD_PEER_CERT_FILE="/etc/etcd/peer.pem"
            ETCD_PEER_KEY_FILE="/etc/etcd/peer-key.pem"
            ETCD_PEER_TRUSTED_CA_FILE="/etc/etcd/peer-ca.pem"
            ETCD_PEER_CLIENT_CERT_AUTH="true"
            ETCD_ENABLE_V2="false"

            ETCD_AUTO_COMPACTION_RETENTION="1h"
            #ETCD_QUOTA_BACKEND_BYTES="2147483648"
            #ETCD_BACKUP_URL="s3://BUCKET/PREFIX"
            """;
    }

    private static string UrlOf(string host, int port)
        => host.Contains(':', StringComparison.Ordinal) ? $"https://[{host}]:{port}" : $"https://{host}:{port}";

    [GeneratedRegex(@"^(?<name>\w[\w.-]{0,63})=(?<address>([A-Za-z0-9][A-Za-z0-9_.-]*|\[[0-9A-Fa-f:.]+\])(:\d+)?)\z")]
    private static partial Regex Syntax();
}
