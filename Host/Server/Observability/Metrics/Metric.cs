namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>One time series, or one histogram's series.</summary>
internal abstract class Metric
{
    internal abstract void WriteTo(IMetricOutput output, string name, string labels);
}
