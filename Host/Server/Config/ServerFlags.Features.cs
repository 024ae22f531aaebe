using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Observability.Logging;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Flags of logs, profiles, traces and features.</summary>
internal static partial class ServerFlags
{
    private const string Slices = "compaction uses its own batching.";

    private static IEnumerable<FlagDefinition> Logging()
    {
        const string section = "Logging";
        return In(section,
        [
            new("logger", FlagKind.Text, "zap", Heirs.All, "Logger: 'zap', or 'capnslog' as in etcd 3.4, with the same output.")
            {
                Choices = ["zap", "capnslog"],
            },
            new("log-outputs", FlagKind.List, "default", Heirs.All, "Log outputs: default, stderr, stdout, systemd/journal or file paths."),
            new("log-output", FlagKind.List, "", Heirs.All, "Deprecated: use --log-outputs.") { SpellingOf = "log-outputs" },
            new("log-level", FlagKind.Text, "info", Heirs.All, "debug, info, warn, error, dpanic, panic or fatal."),
            new("log-format", FlagKind.Text, "json", Heirs.All, "json or console.")
            {
                Choices = ["json", "console"],
            },
            new("enable-log-rotation", FlagKind.Switch, "false", Heirs.All, "Rotate log files."),
            new("log-rotation-config-json", FlagKind.Text, LogRotation.DefaultJson, Heirs.All, "Log rotation: maximum size in MB, age in days and number of old files, local time, compression."),
            new("debug", FlagKind.Switch, "false", Heirs.All, "The same as --log-level=debug."),
            new("log-package-levels", FlagKind.Text, "", Heirs.All, "Log levels by etcd package.") { Notice = "ActorEtcd does not have etcd's packages." },
            .. SharedFlags.In(section),
            new("warning-unary-request-duration", FlagKind.Duration, "300ms", Heirs.All, "Log a warning when a unary request takes longer."),
        ]);
    }

    private static IEnumerable<FlagDefinition> Profiling()
    {
        const string section = "Profiling, metrics and tracing";
        return In(section,
        [
            new("enable-pprof", FlagKind.Switch, "false", Heirs.All, "Serve runtime statistics at /debug/pprof/."),
            new("metrics", FlagKind.Text, "basic", Heirs.All, "'basic', or 'extensive' with latency histograms by method.")
            {
                Choices = ["basic", "extensive"],
            },
            new("listen-metrics-urls", FlagKind.UrlsOrNone, "", Heirs.All, "URLs to listen on for metrics and health checks only."),
            new("enable-distributed-tracing", FlagKind.Switch, "false", Heirs.All, "Export traces over OTLP."),
            new("distributed-tracing-address", FlagKind.Text, "localhost:4317", Heirs.All, "Address of the OTLP collector."),
            new("distributed-tracing-service-name", FlagKind.Text, "etcd", Heirs.All, "Service name in traces."),
            new("distributed-tracing-instance-id", FlagKind.Text, "", Heirs.SameMember, "Instance id in traces, unique to this member."),
            new("distributed-tracing-sampling-rate", FlagKind.Signed, "0", Heirs.All, "Number of traces to sample per million."),
        ]);
    }

    private static IEnumerable<FlagDefinition> Features()
    {
        const string section = "Features";
        return In(section,
        [
            new("enable-grpc-gateway", FlagKind.Switch, "true", Heirs.All, "Serve the JSON gateway at /v3/. The built-in dashboard needs it."),
            new("enable-dashboard", FlagKind.Switch, "true", Heirs.All, "Serve the dashboard at /dashboard/."),
            new("feature-gates", FlagKind.Text, "", Heirs.All, $"Feature gates, as name=true,name=false: {FeatureGates.Help}"),
            .. SharedFlags.In(section),
            new("compact-hash-check-time", FlagKind.Duration, "1m", Heirs.All, "Interval between comparisons of compaction hashes among members."),
            new("compaction-batch-limit", FlagKind.Signed, "0", Heirs.All, "Maximum number of revisions removed in a compaction batch.") { Notice = Slices },
            new("compaction-sleep-interval", FlagKind.Duration, "0s", Heirs.All, "Pause between two compaction batches.") { Notice = Slices },
            new("bootstrap-defrag-threshold-megabytes", FlagKind.Number, "0", Heirs.All, "Free space in MB above which the database is defragmented at start.") { Notice = "space is reclaimed while the server runs." },
            new("downgrade-check-time", FlagKind.Duration, "5s", Heirs.All, "Interval between checks of the downgrade status.") { Notice = "members notify each other of a completed downgrade." },
            new("v2-deprecation", FlagKind.Choice, "write-only", Heirs.All, "Deprecation phase of the v2 store.") { Choices = ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"], Notice = "the v2 API is not retired here." },
            new("next-cluster-version-compatible", FlagKind.Switch, "false", Heirs.All, "Let members of the next version join.") { Notice = "they are always allowed to join." },
            new("experimental-enable-v2v3", FlagKind.Text, "", Heirs.All, "Prefix of v2 keys in the v3 store.") { Notice = "the v2 API uses a separate keyspace." },
        ]);
    }

    // Gates that had flags, then flags that have lost their prefix.
    private static IEnumerable<FlagDefinition> Experimental()
    {
        const string section = "Experimental, old spellings";
        var today = Member().Concat(Clustering()).Concat(Security()).Concat(Logging()).Concat(Profiling())
            .Concat(Features()).ToDictionary(static flag => flag.Name);
        string[] names =
        [
            "corrupt-check-time", "compact-hash-check-time", "compaction-batch-limit", "compaction-sleep-interval",
            "watch-progress-notify-interval", "bootstrap-defrag-threshold-megabytes", "downgrade-check-time", "warning-apply-duration",
            "warning-unary-request-duration", "memory-mlock", "snapshot-catchup-entries", "backend-bbolt-freelist-type",
            "peer-skip-client-san-verification", "enable-distributed-tracing", "distributed-tracing-address",
            "distributed-tracing-service-name", "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
            "max-learners",
        ];
        return In(section,
        [
            new("experimental-initial-corrupt-check", FlagKind.Switch, "false", Heirs.All, "The same as --feature-gates=InitialCorruptCheck=true."),
            new("experimental-compact-hash-check-enabled", FlagKind.Switch, "false", Heirs.All, "The same as --feature-gates=CompactHashCheck=true."),
            new("experimental-stop-grpc-service-on-defrag", FlagKind.Switch, "false", Heirs.All, "Stop serving gRPC during defragmentation.") { Notice = FeatureGates.NoticeOf("StopGRPCServiceOnDefrag") },
            new("experimental-txn-mode-write-with-shared-buffer", FlagKind.Switch, "true", Heirs.All, "Use a shared read buffer in write transactions.") { Notice = Bbolt },
            new("experimental-enable-lease-checkpoint", FlagKind.Switch, "false", Heirs.All, "Checkpoint the remaining time of leases.") { Notice = FeatureGates.NoticeOf("LeaseCheckpoint") },
            new("experimental-enable-lease-checkpoint-persist", FlagKind.Switch, "false", Heirs.All, "Persist lease checkpoints.") { Notice = FeatureGates.NoticeOf("LeaseCheckpointPersist") },
            .. names.Select(name => Prefixed(today[name])),
        ]);

        static ServerFlag Prefixed(FlagDefinition flag)
            => new($"experimental-{flag.Name}", flag.Kind, flag.Default, flag.Heirs, $"Deprecated: use --{flag.Name}.")
            {
                SpellingOf = flag.Name,
            };
    }

    private static IEnumerable<FlagDefinition> Unsafe()
    {
        const string section = "Unsafe";
        return In(section,
        [
            new("force-new-cluster", FlagKind.Switch, "false", Heirs.None, "Create a one-member cluster from this member's data, after quorum was lost permanently."),
            new("unsafe-no-fsync", FlagKind.Switch, "false", Heirs.All, "Do not fsync while serving. A crash of the machine then loses acknowledged writes and can corrupt the data; for tests only."),
        ]);
    }

    private static IEnumerable<FlagDefinition> Compatibility()
    {
        const string section = "Compatibility";
        return In(section,
        [
            new("compat-version", FlagKind.Text, "3.7.0", Heirs.All, "etcd version that this server reports."),
            new("version", FlagKind.Switch, "false", Heirs.All, "Print the version and exit."),
            new("help", FlagKind.Switch, "false", Heirs.All, "Print this text and exit."),
            new("h", FlagKind.Switch, "false", Heirs.All, "Print this text and exit."),
        ]);
    }

    private static IEnumerable<FlagDefinition> OfOldGuides()
    {
        const string section = "Of etcd 0.4 and 2.x";
        ServerFlag[] flags =
        [
            new("addr", FlagKind.Text, "", Heirs.SameMember, "host:port to advertise to clients, and to listen on."),
            new("bind-addr", FlagKind.Text, "", Heirs.SameMember, "host or host:port to listen on for clients."),
            new("peer-addr", FlagKind.Text, "", Heirs.SameMember, "host:port to advertise to the other members, and to listen on."),
            new("peer-bind-addr", FlagKind.Text, "", Heirs.SameMember, "host or host:port to listen on for the other members."),
            new("peers", FlagKind.Text, "", Heirs.SameMember, "Comma-separated host:port of the other initial members."),
            new("ca-file", FlagKind.Text, "", Heirs.All, "The same as --trusted-ca-file with --client-cert-auth.")
            { IsProtective = true },
            new("peer-ca-file", FlagKind.Text, "", Heirs.All, "The same as --peer-trusted-ca-file with --peer-client-cert-auth.") { IsProtective = true },
        ];
        return In(section, flags).Select(static flag => flag with { IsInEnvironment = false });
    }

    // etcd takes these with a warning, so that command lines of its first versions still start.
    private static IEnumerable<FlagDefinition> NoLongerUsed()
    {
        string[] names =
        [
            "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer",
            "max-retry-attempts", "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "v", "vv",
        ];
        const string help = "A flag of etcd 0.4.";
        var flags = names.Select(static name => new ServerFlag(name, FlagKind.Ignored, "", Heirs.All, help)
        {
            Notice = "etcd no longer supports it either.",
        });
        return In("No longer used", flags);
    }
}
