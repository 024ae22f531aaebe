using System.Diagnostics;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Requests;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Measures how long ranges take in the store, under etcd's names.</summary>
internal sealed class ReadMetrics : IReadObserver
{
    private readonly MetricFamily<Histogram> _duration;
    private readonly Histogram _success;

    public ReadMetrics(MetricRegistry registry)
    {
        _duration = registry.Histograms(
            "etcd_server_range_duration_seconds",
            "Latency of reading ranges from the store, excluding the wait for the read index.",
            Histogram.Exponential(0.0001, 2, 20),
            "success");
        _success = _duration.With("true");
    }

    public long RangeBegins() => Stopwatch.GetTimestamp();

    public void RangeEnded(long begun, bool isSuccess)
        => (isSuccess ? _success : _duration.With("false")).Observe(Stopwatch.GetElapsedTime(begun).TotalSeconds);
}
