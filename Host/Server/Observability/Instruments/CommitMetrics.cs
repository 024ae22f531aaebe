using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>
/// Measures the fsyncs that make the store's data durable, as etcd's backend commits. Between two checkpoints that is the write-ahead
/// log's. Checkpoints alone are too rare for a quantile over a few minutes.
/// </summary>
internal sealed class CommitMetrics(MetricRegistry registry)
{
    private static readonly double[] Bounds = Histogram.Exponential(0.001, 2, 14);

    private readonly Histogram _commits = registry.Histogram(
        "etcd_disk_backend_commit_duration_seconds",
        "Latency of the fsyncs that make the store's data durable: of each write-ahead log batch, and of the segments at a checkpoint.",
        Bounds);

    private readonly Histogram _checkpoints = registry.Histogram(
        "actor_etcd_checkpoint_fsync_duration_seconds", "Latency of segment fsyncs at a checkpoint.", Bounds);

    public void LogFlushed(TimeSpan duration) => _commits.Observe(duration.TotalSeconds);

    public void SegmentsFlushed(TimeSpan duration)
    {
        _commits.Observe(duration.TotalSeconds);
        _checkpoints.Observe(duration.TotalSeconds);
    }
}
