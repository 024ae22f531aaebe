namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>A value that is read from a callback at each scrape.</summary>
internal sealed class CallbackMetric(Func<double> read) : Metric
{
    internal override void WriteTo(IMetricOutput output, string name, string labels) => output.Sample(name, labels, read());
}
