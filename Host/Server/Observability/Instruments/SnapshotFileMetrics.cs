using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Measures how long manifests of checkpoints take to be saved, under etcd's names.</summary>
internal sealed class SnapshotFileMetrics(MetricRegistry registry) : ISnapshotFileObserver
{
    private static readonly double[] Bounds = Histogram.Exponential(0.001, 2, 14);

    private readonly Histogram _encoding = registry.Histogram(
        "etcd_debugging_snap_save_marshalling_duration_seconds", "Latency of encoding checkpoint manifests.", Bounds);

    private readonly Histogram _flush = registry.Histogram(
        "etcd_snap_fsync_duration_seconds", "Latency of checkpoint manifest fsyncs.", Bounds);

    private readonly Histogram _whole = registry.Histogram(
        "etcd_debugging_snap_save_total_duration_seconds", "Latency of saving checkpoint manifests.", Bounds);

    public void Saved(TimeSpan encoding, TimeSpan flush, TimeSpan whole)
    {
        _encoding.Observe(encoding.TotalSeconds);
        _flush.Observe(flush.TotalSeconds);
        _whole.Observe(whole.TotalSeconds);
    }
}
