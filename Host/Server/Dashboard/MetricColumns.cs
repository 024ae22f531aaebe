using System.Globalization;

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

    /// <summary>The gauges behind the verdict of <c>cluster.js</c>.</summary>
    private static readonly (string Column, string Metric, string Label)[] Health =
    [
        ("backup", "actor_etcd_backup_enabled", ""),
        ("backupAge", "actor_etcd_backup_age_seconds", ""),
        ("memoryQuota", "actor_etcd_memory_quota_bytes", ""),
        ("memoryUsed", "actor_etcd_memory_quota_used_bytes", ""),
        ("standby", "actor_etcd_standby_active", ""),
        ("standbyLag", "actor_etcd_standby_lag_seconds", ""),
        ("standbyDiverged", "actor_etcd_standby_diverged", ""),
    ];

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
        .. Health,
    ];

    private static readonly ILookup<string, (int Index, string Label)> ByMetric = Sources
        .Select(static (source, index) => (source.Metric, Index: index, source.Label))
        .ToLookup(static row => row.Metric, static row => (row.Index, row.Label));

    public static readonly IReadOnlyList<string> Names = [.. Sources.Select(static source => source.Column)];

    /// <summary>Parses Prometheus text and sums the series of each column. A column without a series is NaN.</summary>
    public static double[] Read(string text)
    {
        var values = new double[Sources.Length];
        Array.Fill(values, double.NaN);
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            var end = line.IndexOfAny('{', ' ');
            if (end <= 0 || line[0] == '#' || !ByMetric.Contains(line[..end].ToString()))
            {
                continue;
            }

            var blank = line.LastIndexOf(' ');
            if (!double.TryParse(line[(blank + 1)..], NumberStyles.Float, CultureInfo.InvariantCulture, out var value))
            {
                continue;
            }

            foreach (var (index, label) in ByMetric[line[..end].ToString()])
            {
                if (label.Length == 0 || line.Contains(label, StringComparison.Ordinal))
                {
                    values[index] = double.IsNaN(values[index]) ? value : values[index] + value;
                }
            }
        }

        return values;
    }

    /// <summary>The verdict's gauges in a sample, without those that the member does not export.</summary>
    public static IEnumerable<(string Column, double Value)> HealthOf(double[] sample) => Health
        .Zip(sample[^Health.Length..], static (source, value) => (source.Column, Value: value))
        .Where(static gauge => double.IsFinite(gauge.Value));

    /// <summary>The release of ActorEtcd that exported the metrics; null for etcd.</summary>
    public static string? ReleaseOf(string text) => text.Split("\nactor_etcd_version{version=\"", 2) switch
    {
        [_, var rest] => rest.Split('"', 2)[0],
        _ => text.Contains("\nactor_etcd_", StringComparison.Ordinal) ? "before 0.4.0" : null,
    };

    private static string Method(string name) => $"grpc_method=\"{name}\"";

    private static string Type(string name) => $"type=\"{name}\"";
}
