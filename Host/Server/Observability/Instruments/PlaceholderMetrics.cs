using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>
/// Metrics of etcd components that do not exist here: bbolt, snapshot database files and the in-process proxy. They are always zero, so
/// that etcd's dashboards and alerts still find them.
/// </summary>
internal static class PlaceholderMetrics
{
    public static void Register(MetricRegistry registry)
    {
        var bounds = Histogram.Exponential(0.001, 2, 14);
        foreach (var step in new[] { "rebalance", "spill", "write" })
        {
            registry.Histogram($"etcd_debugging_disk_backend_commit_{step}_duration_seconds", "Always zero: the store is not bbolt.", bounds);
        }

        registry.Histogram("etcd_snap_db_fsync_duration_seconds", "Always zero: checkpoints are received segment by segment.", bounds);
        registry.Histogram("etcd_snap_db_save_total_duration_seconds", "Always zero: checkpoints are received segment by segment.", Histogram.Exponential(0.1, 2, 10));
        registry.Gauge("etcd_mvcc_db_open_read_transactions", "Always zero: a read takes no lock and no transaction.");
        foreach (var gauge in new[] { "cache_hits_total", "cache_keys_total", "cache_misses_total", "watchers_coalescing_total" })
        {
            registry.Gauge($"etcd_grpc_proxy_{gauge}", "Always zero: see /proxy/metrics of the proxy.");
        }

        registry.Counter("etcd_grpc_proxy_events_coalescing_total", "Always zero: see /proxy/metrics of the proxy.");
    }
}
