#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of one member, of how it finds the others, and of the proxy that it may be instead.</summary>
public static partial class ServerFlags
{
    private static IEnumerable<FlagDefinition> Member()
    {
        const string section = "Member";
        return
        [
            new("name", FlagKind.Text, "default", section, "Human-readable name of this member, unique in the cluster."),
            new("data-dir", FlagKind.Text, "", section, "Data directory; defaults to ${name}.etcd."),
            new("wal-dir", FlagKind.Text, "", section, "Directory of the write-ahead log, for example on a disk of its own."),
            new("snapshot-count", FlagKind.Number, "10000", section, "Number of applied entries between two checkpoints; up to a quarter fewer with three or more voters."),
            new("snapshot-catchup-entries", FlagKind.Number, "5000", section, "Number of log entries to keep before a checkpoint for slow followers."),
            new("max-snapshots", FlagKind.Number, "5", section, "Maximum number of checkpoints to keep; 0 is unlimited."),
            new("max-wals", FlagKind.Number, "5", section, "Maximum number of log files to keep.") { Notice = "the log is kept from the last checkpoint on." },
            new("heartbeat-interval", FlagKind.Number, "100", section, "Heartbeat interval in milliseconds."),
            new("election-timeout", FlagKind.Number, "1000", section, "Election timeout in milliseconds."),
            new("initial-election-tick-advance", FlagKind.Switch, "true", section, "Skip part of the first election timeout when a member starts."),
            new("listen-peer-urls", FlagKind.Urls, "http://localhost:2380", section, "URLs to listen on for peer traffic."),
            new("listen-client-urls", FlagKind.Urls, "http://localhost:2379", section, "URLs to listen on for client traffic, gRPC and HTTP."),
            new("listen-client-http-urls", FlagKind.UrlsOrNone, "", section, "URLs to listen on for HTTP only; --listen-client-urls then serves gRPC only."),
            new("quota-backend-bytes", FlagKind.Signed, "0", section, "Limit in bytes of the keys and their history, above which puts are refused; 0 means 2 GiB."),
            new("backend-bbolt-freelist-type", FlagKind.Text, "map", section, "Type of bbolt's free list.") { Notice = Bbolt },
            new("backend-batch-interval", FlagKind.Duration, "0s", section, "Maximum time between two bbolt commits.") { Notice = Bbolt },
            new("backend-batch-limit", FlagKind.Signed, "0", section, "Maximum number of operations between two bbolt commits.") { Notice = Bbolt },
            new("max-txn-ops", FlagKind.Number, "128", section, "Maximum number of operations in a transaction."),
            new("max-request-bytes", FlagKind.Number, "1572864", section, "Maximum size of a client request in bytes."),
            new("max-concurrent-streams", FlagKind.Number, "4294967295", section, "Maximum number of concurrent streams per client connection."),
            new("max-client-connections", FlagKind.Number, "0", section, "Maximum number of client connections; 0 derives it from the memory and open-file limits."),
            new("max-client-streams", FlagKind.Number, "0", section, "Maximum number of calls in progress, over all connections; 0 derives it from the memory limit."),
            new("max-client-watchers", FlagKind.Number, "0", section, "Maximum number of watchers, over all connections; 0 derives it from the memory limit."),
            new("max-client-buffer-bytes", FlagKind.Number, "0", section, "Maximum memory for requests and responses in progress; 0 is a quarter of the heap limit."),
            new("grpc-keepalive-min-time", FlagKind.Duration, "5s", section, "Minimum interval between client pings; clients that ping more often are disconnected, except on a TLS port that also serves HTTP."),
            new("grpc-keepalive-interval", FlagKind.Duration, "2h", section, "Idle time after which the server pings a client; 0 disables pings."),
            new("grpc-keepalive-timeout", FlagKind.Duration, "20s", section, "Time to wait for a ping response before the connection is closed; 0 disables pings."),
            new("socket-reuse-port", FlagKind.Switch, "false", section, "Set SO_REUSEPORT on the client and metrics listeners, so that several processes can listen on a port."),
            new("socket-reuse-address", FlagKind.Switch, "false", section, "Set SO_REUSEADDR, to listen on addresses in TIME_WAIT.") { Notice = "it is always set." },
            new("raft-read-timeout", FlagKind.Duration, "5s", section, "Read timeout of peer connections.") { Notice = "Akka.Remote has its own timeouts, see --hocon-file." },
            new("raft-write-timeout", FlagKind.Duration, "5s", section, "Write timeout of peer connections.") { Notice = "Akka.Remote has its own timeouts, see --hocon-file." },
            new("memory-mlock", FlagKind.Switch, "false", section, "Lock memory, so that it is not swapped out.") { Notice = "memory that .NET manages cannot be locked." },
            new("config-file", FlagKind.Text, "", section, "YAML configuration file; other flags and environment variables are ignored."),
            new("hocon-file", FlagKind.Text, "", section, "HOCON file with expert settings that have no flag; hocon/ has the keys."),
        ];
    }

    private static IEnumerable<FlagDefinition> Clustering()
    {
        const string section = "Clustering";
        return
        [
            new("initial-advertise-peer-urls", FlagKind.Urls, "http://localhost:2380", section, "Peer URLs of this member to advertise to the cluster."),
            new("initial-cluster", FlagKind.Text, "", section, "Initial members as name=url,name=url; defaults to ${name}=${initial-advertise-peer-urls}."),
            new("initial-cluster-state", FlagKind.Choice, "new", section, "'new' to bootstrap a cluster, 'existing' to join one.") { Choices = ["new", "existing"] },
            new("initial-cluster-token", FlagKind.Text, "etcd-cluster", section, "Token that makes the ids of this cluster unique."),
            new("advertise-client-urls", FlagKind.Urls, "http://localhost:2379", section, "Client URLs of this member to advertise to clients."),
            new("strict-reconfig-check", FlagKind.Switch, "true", section, "Refuse membership changes that would lose the quorum."),
            new("max-learners", FlagKind.Signed, "1", section, "Maximum number of learners in the cluster."),
            new("auto-promote-learners", FlagKind.Switch, "false", section, "While this member is the leader, promote learners that have stayed caught up. Set it on every member."),
            new("pre-vote", FlagKind.Switch, "true", section, "Run a pre-vote before each election, so that a member that returns does not disrupt the leader."),
            new("leader-priority", FlagKind.Signed, "0", section, "Of equally healthy voters, the one with the highest priority leads. 0 is the lowest."),
            new("auto-compaction-mode", FlagKind.Text, "periodic", section, "Meaning of the retention: 'periodic' (time) or 'revision' (number of revisions).")
            {
                Choices = ["periodic", "revision"],
            },
            new("auto-compaction-retention", FlagKind.Text, "0", section, "History to keep: hours, a duration such as 10m, or a number of revisions; 0 disables auto compaction."),
            new("enable-v2", FlagKind.Switch, "true", section, "Serve the v2 API at /v2/. Set to true explicitly, it also leaves v2 keys open to anonymous clients until v2 auth is enabled."),
            new("discovery", FlagKind.Text, "", section, "v2 discovery URL to bootstrap the cluster with."),
            new("discovery-fallback", FlagKind.Choice, "proxy", section, "Behavior when the discovered cluster is full: 'proxy' or 'exit'.") { Choices = ["proxy", "exit"] },
            new("discovery-proxy", FlagKind.Text, "", section, "HTTP proxy for requests to v2 discovery."),
            new("discovery-srv", FlagKind.Text, "", section, "DNS domain whose SRV records name the initial members."),
            new("discovery-srv-name", FlagKind.Text, "", section, "Suffix of the service name in the SRV records."),
            new("discovery-endpoints", FlagKind.List, "", section, "Endpoints of the etcd cluster that serves v3 discovery."),
            new("discovery-token", FlagKind.Text, "", section, "v3 discovery token."),
            new("discovery-dial-timeout", FlagKind.Duration, "2s", section, "Dial timeout for v3 discovery; 0 disables it."),
            new("discovery-request-timeout", FlagKind.Duration, "5s", section, "Request timeout for v3 discovery."),
            new("discovery-keepalive-time", FlagKind.Duration, "2s", section, "Keepalive interval for v3 discovery."),
            new("discovery-keepalive-timeout", FlagKind.Duration, "6s", section, "Keepalive timeout for v3 discovery."),
            new("discovery-insecure-transport", FlagKind.Switch, "true", section, "Connect to v3 discovery without TLS."),
            new("discovery-insecure-skip-tls-verify", FlagKind.Switch, "false", section, "Skip verification of the v3 discovery certificate."),
            new("discovery-cert", FlagKind.Text, "", section, "Client certificate for v3 discovery."),
            new("discovery-key", FlagKind.Text, "", section, "Key of that certificate."),
            new("discovery-cacert", FlagKind.Text, "", section, "CA bundle to verify the v3 discovery certificate."),
            new("discovery-user", FlagKind.Text, "", section, "User for v3 discovery, as name or name:password."),
            new("discovery-password", FlagKind.Text, "", section, "Password of that user."),
        ];
    }

    private static IEnumerable<FlagDefinition> Proxy()
    {
        const string section = "Proxy";
        return
        [
            new("proxy", FlagKind.Choice, "off", section, "Run as a v2 API proxy instead of a member: 'off', 'readonly' or 'on'.") { Choices = ["off", "readonly", "on"] },
            new("proxy-failure-wait", FlagKind.Number, "5000", section, "Time in milliseconds before a failed endpoint is tried again."),
            new("proxy-refresh-interval", FlagKind.Number, "30000", section, "Interval in milliseconds between refreshes of the member list."),
            new("proxy-dial-timeout", FlagKind.Number, "1000", section, "Dial timeout in milliseconds; 0 disables it."),
            new("proxy-write-timeout", FlagKind.Number, "5000", section, "Write timeout in milliseconds; 0 disables it."),
            new("proxy-read-timeout", FlagKind.Number, "0", section, "Read timeout in milliseconds; 0 disables it."),
        ];
    }
}
