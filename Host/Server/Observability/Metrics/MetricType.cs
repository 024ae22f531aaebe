namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>What a family of metrics is, in Prometheus' terms.</summary>
internal enum MetricType
{
    Counter,
    Gauge,
    Histogram,
}
