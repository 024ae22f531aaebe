using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Config;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>The flags of <c>etcd grpc-proxy start</c>, 3.4 to 3.7.</summary>
internal static class GrpcProxyFlags
{
    private const string Listening = "Clients";
    private const string Cluster = "Cluster";
    private const string Resolving = "Other proxies";
    private const string Security = "Security";
    private const string Other = "Other";

    public static readonly IReadOnlyList<FlagDefinition> All =
    [
        new("listen-addr", FlagKind.Text, "127.0.0.1:23790", Listening, "Address and port to listen on."),
        new("advertise-client-url", FlagKind.Text, "127.0.0.1:23790", Listening, "Client URL that the proxy advertises; defaults to the members' own."),
        new("metrics-addr", FlagKind.Text, "", Listening, "URL to listen on for metrics and health checks only."),
        new("max-concurrent-streams", FlagKind.Number, "4294967295", Listening, "Maximum number of concurrent streams per client connection."),
        new("grpc-keepalive-min-time", FlagKind.Duration, "5s", Listening, "Minimum interval between client pings."),
        new("grpc-keepalive-interval", FlagKind.Duration, "2h0m0s", Listening, "Idle time after which a client is pinged; 0 disables pings."),
        new("grpc-keepalive-timeout", FlagKind.Duration, "20s", Listening, "Time to wait for a client's ping response."),
        new("endpoints", FlagKind.List, "127.0.0.1:2379", Cluster, "Comma-separated client endpoints of the members."),
        new("endpoints-auto-sync-interval", FlagKind.Duration, "0s", Cluster, "Interval between updates of the endpoints from the member list; 0 disables them."),
        new("discovery-srv", FlagKind.Text, "", Cluster, "DNS domain whose SRV records name the members."),
        new("discovery-srv-name", FlagKind.Text, "", Cluster, "Suffix of the service name in the SRV records."),
        new("insecure-discovery", FlagKind.Switch, "false", Cluster, "Accept SRV records of members without TLS."),
        new("dial-keepalive-time", FlagKind.Duration, "10s", Cluster, "Idle time after which a member is pinged; 0 disables pings."),
        new("dial-keepalive-timeout", FlagKind.Duration, "20s", Cluster, "Time to wait for a member's ping response."),
        new("permit-without-stream", FlagKind.Switch, "false", Cluster, "Send pings without open streams too."),
        new("max-send-bytes", FlagKind.Signed, "1572864", Cluster, "Maximum size of a message to the cluster in bytes; 0 means 2 GiB."),
        new("max-recv-bytes", FlagKind.Signed, "2147483647", Cluster, "Maximum size of a message from the cluster in bytes."),
        new("namespace", FlagKind.Text, "", Cluster, "Prefix added to all keys, hidden from clients."),
        new("experimental-serializable-ordering", FlagKind.Switch, "false", Cluster, "Keep serializable reads monotonic across members."),
        new("experimental-leasing-prefix", FlagKind.Text, "", Cluster, "Prefix of the leases on keys that proxies cache; all writers must use the same."),
        new("resolver-prefix", FlagKind.Text, "", Resolving, "Prefix under which the proxies of a cluster register."),
        new("resolver-ttl", FlagKind.Signed, "0", Resolving, "Time in seconds after which the registration of a lost proxy expires."),
        new("cert", FlagKind.Text, "", Security, "Client certificate for connections to the cluster."),
        new("key", FlagKind.Text, "", Security, "Private key for --cert."),
        new("cacert", FlagKind.Text, "", Security, "CA bundle to verify the members' certificates.")
        { IsProtective = true },
        new("insecure-skip-tls-verify", FlagKind.Switch, "false", Security, "Skip verification of the members' certificates."),
        new("cert-file", FlagKind.Text, "", Security, "Server certificate for clients."),
        new("key-file", FlagKind.Text, "", Security, "Private key for --cert-file."),
        new("trusted-ca-file", FlagKind.Text, "", Security, "CA bundle to verify client certificates, which are then required.") { IsProtective = true },
        new("client-crl-file", FlagKind.Text, "", Security, "Certificate revocation list for client certificates.")
        { IsProtective = true },
        new("auto-tls", FlagKind.Switch, "false", Security, "Serve clients over TLS with a generated certificate."),
        new("self-signed-cert-validity", FlagKind.Number, "1", Security, "Validity of the generated certificate in years."),
        new("listen-cipher-suites", FlagKind.List, "", Security, "Cipher suites for the client listener."),
        new("tls-min-version", FlagKind.Text, "TLS1.2", Security, "Minimum TLS version for the client listener."),
        new("tls-max-version", FlagKind.Text, "", Security, "Maximum TLS version for the client listener."),
        new("data-dir", FlagKind.Text, "default.proxy", Other, "Directory for --auto-tls files and revocations."),
        new("enable-pprof", FlagKind.Switch, "false", Other, "Serve /debug/pprof/."),
        new("experimental-enable-grpc-logging", FlagKind.Switch, "false", Other, "Log every call."),
        new("debug", FlagKind.Switch, "false", Other, "Log details."),
        new("help", FlagKind.Switch, "false", Other, "Show this text."),
        new("h", FlagKind.Switch, "false", Other, "Show this text."),
    ];

    public static string HelpText() => FlagHelp.Of(
        "grpc-proxy start",
        "Reduces cluster load by coalescing watches and lease keep-alives and by caching reads.",
        FlagHelp.Sections(All));
}
