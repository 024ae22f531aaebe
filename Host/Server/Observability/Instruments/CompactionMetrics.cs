using ActorEtcd.Apply;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Measures compaction, under etcd's names.</summary>
internal sealed class CompactionMetrics(MetricRegistry registry) : ICompactionObserver
{
    private readonly Histogram _indexPause = registry.Histogram(
        "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
        "Time for which an index compaction batch blocks requests.",
        Histogram.Exponential(0.5, 2, 14));

    private readonly Histogram _pause = registry.Histogram(
        "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
        "Time for which a compaction batch, of the index or of segments, blocks requests.",
        Histogram.Exponential(1, 2, 13));

    private readonly Histogram _total = registry.Histogram(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
        "Total duration of index compactions.",
        Histogram.Exponential(100, 2, 14));

    private readonly Counter _changes = registry.Counter(
        "etcd_debugging_mvcc_db_compaction_keys_total", "Key revisions removed by compaction.");

    private readonly Gauge _last = registry.Gauge(
        "etcd_debugging_mvcc_db_compaction_last", "Unix time at which the last compaction finished; 0 before the first.");

    public void IndexSlice(TimeSpan duration, long changes)
    {
        _indexPause.Observe(duration.TotalMilliseconds);
        _pause.Observe(duration.TotalMilliseconds);
        _changes.Add(changes);
    }

    public void MoveSlice(TimeSpan duration) => _pause.Observe(duration.TotalMilliseconds);

    public void Ended(TimeSpan duration, DateTimeOffset at)
    {
        _total.Observe(duration.TotalMilliseconds);
        _last.Set(at.ToUnixTimeSeconds());
    }
}
