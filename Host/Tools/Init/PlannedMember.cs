using System.Globalization;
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

    public IPAddress? Address => IPAddress.TryParse(Host, out var address) ? address : null;

    public string ListenUrl => UrlOf(ListenHost, Port);

    /// <summary>Where its connections come from. A name may lead to loopback too, as Debian's own one does.</summary>
    public string[] SourceHosts => IsLoopback || Address is null ? [Host, "127.0.0.1", "::1"] : [Host];

    private string ListenHost => Address is not null || IsLoopback ? Host : "0.0.0.0";

    /// <exception cref="ConfigException">The text is not <c>NAME=HOST[:PORT]</c>.</exception>
    public static PlannedMember Parse(string text) => Parse(text, "member", defaultPort: 2379);

    public static PlannedMember Parse(string text, string what, int defaultPort)
    {
        try
        {
            var parts = Syntax().Match(text) is { Success: true } match ? match.Groups : throw new FormatException(
                "give NAME=HOST[:PORT], such as m1=10.0.0.1, m1=db1.example.com or m1=[fd00::1]");
            var port = parts["port"].Success
                ? int.Parse(parts["port"].Value, CultureInfo.InvariantCulture)
                : defaultPort;
            return port is > 0 and < IPEndPoint.MaxPort
                ? new PlannedMember(parts["name"].Value, HostName.Normalize(parts["host"].Value), port)
                : throw new FormatException("give a port from 1 to 65534");
        }
        catch (FormatException wrong)
        {
            throw new ConfigException($"invalid {what} \"{text}\": {wrong.Message}");
        }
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
            ETCD_LISTEN_CLIENT_URLS="{ListenUrl}"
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
            ETCD_CLIENT_CRL_FILE="/etc/etcd/revoked.crl"
            ETCD_PEER_CERT_FILE="/etc/etcd/peer.pem"
            ETCD_PEER_KEY_FILE="/etc/etcd/peer-key.pem"
            ETCD_PEER_TRUSTED_CA_FILE="/etc/etcd/peer-ca.pem"
            ETCD_PEER_CLIENT_CERT_AUTH="true"
            ETCD_PEER_CRL_FILE="/etc/etcd/peer-revoked.crl"
            ETCD_ENABLE_V2="false"

            ETCD_AUTO_COMPACTION_RETENTION="1h"
            #ETCD_QUOTA_BACKEND_BYTES="2147483648"
            #ETCD_BACKUP_URL="s3://BUCKET/PREFIX"
            """;
    }

    private static string UrlOf(string host, int port)
        => host.Contains(':', StringComparison.Ordinal) ? $"https://[{host}]:{port}" : $"https://{host}:{port}";

    [GeneratedRegex(@"^(?<name>\w[\w.-]{0,63})=(?<host>[^:\[\]]+|\[[^\]]+\])(:(?<port>[0-9]{1,9}))?\z")]
    private static partial Regex Syntax();
}
