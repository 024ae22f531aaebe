using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Server.Config;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of one member, of how it finds the others, and of the proxy that it may be instead.</summary>
internal static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Member()
    {
        const string section = "Member";
        return In(section,
        [
            new("name", FlagKind.Text, "default", Heirs.SameMember, "Human-readable name of this member, unique in the cluster."),
            new("data-dir", FlagKind.Text, "", Heirs.All, "Data directory; defaults to ${name}.etcd.")
            {
                Keys = ["data-directory"],
            },
            new("wal-dir", FlagKind.Text, "", Heirs.All, "Directory of the write-ahead log, for example on a disk of its own.")
            {
                Keys = ["wal-directory"],
            },
            .. SharedFlags.In(section),
            new("max-wals", FlagKind.Number, "5", Heirs.All, "Maximum number of log files to keep.") { Notice = "the log is kept from the last checkpoint on." },
            new("listen-peer-urls", FlagKind.Urls, "http://localhost:2380", Heirs.SameMember, "URLs to listen on for peer traffic."),
            new("listen-client-urls", FlagKind.Urls, "http://localhost:2379", Heirs.SameMember, "URLs to listen on for client traffic, gRPC and HTTP.")
            {
                Keys = ["client-urls"],
            },
            new("listen-client-http-urls", FlagKind.UrlsOrNone, "", Heirs.All, "URLs to listen on for HTTP only; --listen-client-urls then serves gRPC only."),
            new("backend-bbolt-freelist-type", FlagKind.Text, "map", Heirs.All, "Type of bbolt's free list.") { Notice = Bbolt },
            new("backend-batch-interval", FlagKind.Duration, "0s", Heirs.All, "Maximum time between two bbolt commits.") { Notice = Bbolt },
            new("backend-batch-limit", FlagKind.Signed, "0", Heirs.All, "Maximum number of operations between two bbolt commits.") { Notice = Bbolt },
            new("max-concurrent-streams", FlagKind.Number, "4294967295", Heirs.All, "Maximum number of concurrent streams per client connection."),
            new("max-client-connections", FlagKind.Number, "0", Heirs.All, "Maximum number of client connections; 0 derives it from the memory and open-file limits."),
            new("max-client-streams", FlagKind.Number, "0", Heirs.All, "Maximum number of calls in progress, over all connections; 0 derives it from the memory limit."),
            new("max-client-watchers", FlagKind.Number, "0", Heirs.All, "Maximum number of watchers, over all connections; 0 derives it from the memory limit."),
            new("max-client-buffer-bytes", FlagKind.Number, "0", Heirs.All, "Maximum memory for requests and responses in progress; 0 is a quarter of the heap limit."),
            new("grpc-keepalive-min-time", FlagKind.Duration, "5s", Heirs.All, "Minimum interval between client pings; clients that ping more often are disconnected, except on a TLS port that also serves HTTP."),
            new("grpc-keepalive-interval", FlagKind.Duration, "2h", Heirs.All, "Idle time after which the server pings a client; 0 disables pings."),
            new("grpc-keepalive-timeout", FlagKind.Duration, "20s", Heirs.All, "Time to wait for a ping response before the connection is closed; 0 disables pings."),
            new("socket-reuse-port", FlagKind.Switch, "false", Heirs.All, "Set SO_REUSEPORT on the client and metrics listeners, so that several processes can listen on a port."),
            new("socket-reuse-address", FlagKind.Switch, "false", Heirs.All, "Set SO_REUSEADDR, to listen on addresses in TIME_WAIT.") { Notice = "it is always set." },
            new("raft-read-timeout", FlagKind.Duration, "5s", Heirs.All, "Read timeout of peer connections.") { Notice = "Akka.Remote has its own timeouts, see --hocon-file." },
            new("raft-write-timeout", FlagKind.Duration, "5s", Heirs.All, "Write timeout of peer connections.") { Notice = "Akka.Remote has its own timeouts, see --hocon-file." },
            new("memory-mlock", FlagKind.Switch, "false", Heirs.All, "Lock memory, so that it is not swapped out.") { Notice = "memory that .NET manages cannot be locked." },
            new("config-file", FlagKind.Text, "", Heirs.All, "YAML configuration file; other flags and environment variables are ignored."),
            new("hocon-file", FlagKind.Text, "", Heirs.All, "HOCON file with expert settings that have no flag; hocon/ has the keys."),
        ]);
    }

    private static IEnumerable<FlagDefinition> Clustering()
    {
        const string section = "Clustering";
        return In(section,
        [
            new("initial-advertise-peer-urls", FlagKind.Urls, "http://localhost:2380", Heirs.SameMember, "Peer URLs of this member to advertise to the cluster."),
            new("initial-cluster", FlagKind.Text, "", Heirs.SameMember, "Initial members as name=url,name=url; defaults to ${name}=${initial-advertise-peer-urls}."),
            new("initial-cluster-state", FlagKind.Choice, "new", Heirs.SameMember, "'new' to bootstrap a cluster, 'existing' to join one.") { Choices = ["new", "existing"] },
            new("initial-cluster-token", FlagKind.Text, "etcd-cluster", Heirs.AllButStandby, "Token that makes the ids of this cluster unique."),
            new("advertise-client-urls", FlagKind.Urls, "http://localhost:2379", Heirs.SameMember, "Client URLs of this member to advertise to clients."),
            .. SharedFlags.In(section),
            new("auto-compaction-mode", FlagKind.Text, "periodic", Heirs.All, "Meaning of the retention: 'periodic' (time) or 'revision' (number of revisions).")
            {
                Choices = ["periodic", "revision"],
            },
            new("auto-compaction-retention", FlagKind.Text, "", Heirs.All,
                "History to keep: hours, a duration such as 10m, or a number of revisions. "
                + "By default, as much as fits in the quota. 0 keeps all of it, until puts fail.")
            {
                Keys = ["auto-compaction.retention-period", "auto-compaction.retention-revisions"],
            },
            new("enable-v2", FlagKind.Switch, "true", Heirs.All, "Serve the v2 API at /v2/. Set to true explicitly, it also leaves v2 keys open to anonymous clients under v3 auth, as far as v2 auth allows."),
            new("discovery", FlagKind.Text, "", Heirs.All, "v2 discovery URL to bootstrap the cluster with."),
            new("discovery-fallback", FlagKind.Choice, "proxy", Heirs.All, "Behavior when the discovered cluster is full: 'proxy' or 'exit'.") { Choices = ["proxy", "exit"] },
            new("discovery-proxy", FlagKind.Text, "", Heirs.All, "HTTP proxy for requests to v2 discovery."),
            new("discovery-srv", FlagKind.Text, "", Heirs.All, "DNS domain whose SRV records name the initial members."),
            new("discovery-srv-name", FlagKind.Text, "", Heirs.All, "Suffix of the service name in the SRV records."),
            new("discovery-endpoints", FlagKind.List, "", Heirs.All, "Endpoints of the etcd cluster that serves v3 discovery."),
            new("discovery-token", FlagKind.Text, "", Heirs.All, "v3 discovery token."),
            new("discovery-dial-timeout", FlagKind.Duration, "2s", Heirs.All, "Dial timeout for v3 discovery; 0 disables it."),
            new("discovery-request-timeout", FlagKind.Duration, "5s", Heirs.All, "Request timeout for v3 discovery."),
            new("discovery-keepalive-time", FlagKind.Duration, "2s", Heirs.All, "Keepalive interval for v3 discovery."),
            new("discovery-keepalive-timeout", FlagKind.Duration, "6s", Heirs.All, "Keepalive timeout for v3 discovery."),
            new("discovery-insecure-transport", FlagKind.Switch, "true", Heirs.All, "Connect to v3 discovery without TLS."),
            new("discovery-insecure-skip-tls-verify", FlagKind.Switch, "false", Heirs.All, "Skip verification of the v3 discovery certificate."),
            new("discovery-cert", FlagKind.Text, "", Heirs.All, "Client certificate for v3 discovery."),
            new("discovery-key", FlagKind.Text, "", Heirs.All, "Key of that certificate."),
            new("discovery-cacert", FlagKind.Text, "", Heirs.All, "CA bundle to verify the v3 discovery certificate.")
            { IsProtective = true },
            new("discovery-user", FlagKind.Text, "", Heirs.All, "User for v3 discovery, as name or name:password."),
            new("discovery-password", FlagKind.Text, "", Heirs.All, "Password of that user."),
        ]);
    }

    private static IEnumerable<FlagDefinition> Proxy()
    {
        const string section = "Proxy";
        return In(section,
        [
            new("proxy", FlagKind.Choice, "off", Heirs.All, "Run as a v2 API proxy instead of a member: 'off', 'readonly' or 'on'.") { Choices = ["off", "readonly", "on"] },
            new("proxy-failure-wait", FlagKind.Number, "5000", Heirs.All, "Time in milliseconds before a failed endpoint is tried again."),
            new("proxy-refresh-interval", FlagKind.Number, "30000", Heirs.All, "Interval in milliseconds between refreshes of the member list."),
            new("proxy-dial-timeout", FlagKind.Number, "1000", Heirs.All, "Dial timeout in milliseconds; 0 disables it."),
            new("proxy-write-timeout", FlagKind.Number, "5000", Heirs.All, "Write timeout in milliseconds; 0 disables it."),
            new("proxy-read-timeout", FlagKind.Number, "0", Heirs.All, "Read timeout in milliseconds; 0 disables it."),
        ]);
    }
}
