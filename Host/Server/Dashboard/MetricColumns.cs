using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Maps the series of <c>/metrics</c> that the dashboard uses to the column names that its scripts expect.</summary>
internal static class MetricColumns
{
    private const string Handled = "grpc_server_handled_total";
    private const string Received = "grpc_server_msg_received_total";
    private const string Handling = "grpc_server_handling_seconds";
    private const string Requests = "etcd_server_request_duration_seconds";

    private static readonly (string Column, string Method)[] Kinds =
        [("range", "Range"), ("put", "Put"), ("delete", "DeleteRange"), ("txn", "Txn"), ("lease", "LeaseGrant")];

    private static readonly (string Column, string Metric, string Label)[] Sources =
    [
        .. Kinds.Select(static kind => (kind.Column, Handled, Method(kind.Method))),
        ("keepalive", Received, Method("LeaseKeepAlive")),
        ("watch", Received, Method("Watch")),
        .. Kinds.Select(static kind => (kind.Column + "Seconds", Handling + "_sum", Method(kind.Method))),
        .. Kinds.Select(static kind => (kind.Column + "Timed", Handling + "_count", Method(kind.Method))),
        .. Kinds.Select(static kind => (kind.Column + "Seconds2", Requests + "_sum", Type(kind.Method))),
        .. Kinds.Select(static kind => (kind.Column + "Timed2", Requests + "_count", Type(kind.Method))),
        ("fsyncSeconds", "etcd_disk_wal_fsync_duration_seconds_sum", ""),
        ("fsyncs", "etcd_disk_wal_fsync_duration_seconds_count", ""),
        ("commitSeconds", "etcd_disk_backend_commit_duration_seconds_sum", ""),
        ("commits", "etcd_disk_backend_commit_duration_seconds_count", ""),
        ("size", "etcd_mvcc_db_total_size_in_bytes", ""),
        ("inUse", "etcd_mvcc_db_total_size_in_use_in_bytes", ""),
        ("watchers", "etcd_debugging_mvcc_watcher_total", ""),
        ("leaderChanges", "etcd_server_leader_changes_seen_total", ""),
    ];

    public static readonly IReadOnlyList<string> Names = [.. Sources.Select(static source => source.Column)];

    /// <summary>Sums the series of each column. A column without a series is NaN.</summary>
    public static double[] Read(MetricSet metrics) =>
    [
        .. Sources.Select(source => metrics.Of(source.Metric)
            .Where(series => series.Labels.Contains(source.Label, StringComparison.Ordinal))
            .Select(static series => series.Value)
            .DefaultIfEmpty(double.NaN)
            .Sum()),
    ];

    private static string Method(string name) => $"grpc_method=\"{name}\"";

    private static string Type(string name) => $"type=\"{name}\"";
}
