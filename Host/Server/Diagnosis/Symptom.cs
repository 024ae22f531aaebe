namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>
/// An event that clients notice, whatever its cause, as a selection of counters. A member remembers when they grew.
/// For a member that does not, such as etcd, two scrapes are compared.
/// </summary>
/// <param name="RepeatsMin">From how many repeats it is a finding. An ordinary restart causes fewer.</param>
/// <param name="Summary">Follows the member's name.</param>
internal sealed record Symptom(Cause Cause, int RepeatsMin, string Summary, params Symptom.Source[] Sources)
{
    public const string AgeMetric = "actor_etcd_symptom_age_seconds";
    public const string RepeatsMetric = "actor_etcd_symptom_repeats";
    public const string RejectionsMetric = "actor_etcd_rejected_connections_total";
    public const string ErrorsMetric = "actor_etcd_logged_errors_total";
    public const string CallsMetric = "grpc_server_handled_total";
    public const string AcceptFailuresMetric = "actor_etcd_accept_failures_total";
    public const string LostLinesMetric = "actor_etcd_lost_log_lines_total";
    public const string ThrottledMetric = "actor_etcd_cpu_throttled_seconds_total";
    public const string HeartbeatDelayMetric = "actor_etcd_heartbeat_delay_seconds_total";
    public const string SlowFsyncsMetric = "actor_etcd_slow_fsyncs_total";

    private const string StartsMetric = "grpc_server_started_total";
    private const int MiB = 1 << 20;

    /// <summary>How long a symptom that has ended affects the verdict.</summary>
    public static readonly TimeSpan Lasts = TimeSpan.FromMinutes(1);

    /// <summary>The time in which repeats are counted.</summary>
    public static readonly TimeSpan Span = TimeSpan.FromMinutes(5);

    public static readonly Symptom Crash = new(Cause.Restarted, 1, "has restarted without an orderly stop");

    /// <summary>It must outlast a run, or a member would look healthy until its next stop.</summary>
    public static readonly Symptom RestartLoop =
        new(Cause.RestartLoop, 1, "keeps being stopped and started") { LastsFor = Span };

    public static readonly Symptom Pause = new(Cause.Paused, 3, "lacks CPU or keeps standing still");

    public static readonly Symptom BriefPause =
        new(Cause.Paused, 5, Pause.Summary) { Label = "briefly_paused", IsOnlyReason = true };

    public static readonly Symptom SlowFsyncs = new(Cause.SlowFsyncs, 2, "has had slow fsyncs",
        new Source(SlowFsyncsMetric, static _ => "fsync of over 200 ms"))
    {
        IsOnlyReason = true,
    };

    /// <summary>Its detail is a method and an error. The repeats of an error add up over methods and members.</summary>
    public static readonly Symptom FailingCalls = new(Cause.Failures, 3, "fails requests");

    public static readonly Symptom SlowCalls = new(Cause.Slow, 4, "responds slowly");

    public static readonly Symptom LostLeases =
        new(Cause.LostLeases, 1, "has a client that is still connected, but has lost a lease and its keys");

    /// <summary>Its repeats add up over the members, among which a balancer takes turns.</summary>
    public static readonly Symptom IdleTimeout =
        new(Cause.IdleTimeout, 2, "keeps losing quiet connections, probably to the idle timeout of a balancer");

    /// <summary>Its repeats add up over the members.</summary>
    public static readonly Symptom LockWaits =
        new(Cause.LockWaits, 3, "has clients that keep giving up their wait for a lock or an election");

    public static readonly Symptom LargeResponses =
        new(Cause.LargeResponses, 1, "has sent responses of over 4 MiB, which gRPC clients reject by default");

    public static readonly Symptom AbandonedLeases =
        new(Cause.AbandonedLeases, 1, "has a client that stopped renewing a lease, so that its keys have expired");

    public static readonly Symptom[] All =
    [
        Crash,
        RestartLoop,
        Pause,
        BriefPause,
        FailingCalls,
        SlowCalls,
        SlowFsyncs,
        LostLeases,
        IdleTimeout,
        LockWaits,
        LargeResponses,
        AbandonedLeases,
        new(Cause.Throttled, 3, "is throttled by its CPU limit",
            new Source(ThrottledMetric, static _ => "stopped for a fifth of the time or more") { GrowthMax = 0.1 })
        {
            IsOnlyReason = true,
        },
        new(Cause.Load, 3, "is busy with many or expensive requests",
            new(StartsMetric, LoginsOf) { GrowthMax = 4 },
            new(StartsMetric, static one => $"over 1000 calls of {one.Label("grpc_method")} a second")
            {
                GrowthMax = 500,
            },
            new("etcd_server_range_duration_seconds", static _ => "long scans of ranges") { GrowthMax = 0.2 },
            new("etcd_debugging_mvcc_events_total", static _ => "over 10000 watch events a second")
            {
                GrowthMax = 5000,
            },
            new("etcd_network_client_grpc_sent_bytes_total", static _ => "over 8 MiB of responses a second")
            {
                GrowthMax = 4 * MiB,
            },
            new("etcd_network_client_grpc_received_bytes_total", static _ => "over 8 MiB of requests a second")
            {
                GrowthMax = 4 * MiB,
            })
        {
            IsOnlyReason = true,
        },
        new(Cause.OpenFiles, 1, "has run out of file descriptors",
            new Source(AcceptFailuresMetric, static _ => "failed to accept a connection")),
        new(Cause.Flapping, 3, "keeps losing its links",
            new Source("etcd_network_disconnected_peers_total", static one => $"lost link to {one.Label("Remote")}")),
        new(Cause.Errors, 1, "has logged errors", new Source(ErrorsMetric, static _ => "error in the log")),
        new(Cause.LostLog, 1, "has dropped lines of its log", new Source(LostLinesMetric, static _ => "dropped line")),
        new(Cause.Rejections, 5, "rejects connections",
            new Source(RejectionsMetric, static one => Rejected(one.Label("listener")))),
        new(Cause.Refusals, 1, "refuses requests at a limit",
            new(CallsMetric, RefusalOf),
            new("actor_etcd_client_refusals_total", static one => $"exceeded budget of {one.Label("resource")}"),
            new("actor_etcd_client_terminations_total",
                static one => one.Label("reason") == "evicted" ? "exceeded budget of buffered_bytes" : null)),
        new(Cause.Outage, 5, "has lately been without a leader",
            new Source("etcd_server_has_leader", static _ => "no leader") { IsZeroBad = true })
        {
            NeedsHistory = true,
        },
        new(Cause.Elections, 3, "has seen repeated elections",
            new Source("etcd_server_leader_changes_seen_total", static _ => "change of leader")),
    ];

    public string Label { get; init; } = Wording.Label(Cause);

    public TimeSpan LastsFor { get; init; } = Lasts;

    /// <summary>Whether two scrapes cannot tell it from ordinary operation.</summary>
    public bool NeedsHistory { get; init; }

    /// <summary>Whether it is ordinary on a busy machine, and so counts only as the reason for slow calls.</summary>
    public bool IsOnlyReason { get; init; }

    public static string Rejected(string? listener) => $"rejected {listener} handshake";

    private static string? LoginsOf(MetricSet.Series calls)
        => calls.Label("grpc_method") == "Authenticate" ? "over 8 logins a second, which each hash a password" : null;

    // Under full load, backpressure refuses a read or a write of keys now and then.
    private static string? RefusalOf(MetricSet.Series calls)
        => calls.Label("grpc_code") == "ResourceExhausted" && calls.Label("grpc_service") != "etcdserverpb.KV"
            ? $"refused {calls.Label("grpc_method")}"
            : null;

    internal sealed class Source(string metric, Func<MetricSet.Series, string?> detailOf)
    {
        public string Metric => metric;

        /// <summary>Whether it is a gauge that shows the symptom while it is 0, and not a counter.</summary>
        public bool IsZeroBad { get; init; }

        /// <summary>How much it may grow in the half second between two samples.</summary>
        public double GrowthMax { get; init; }

        /// <summary>What a series counts, without keys or users; null if it is no part of the symptom.</summary>
        public string? DetailOf(MetricSet.Series series) => detailOf(series);
    }
}
