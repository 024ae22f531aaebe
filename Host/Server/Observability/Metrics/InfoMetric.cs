namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>An info metric: always 1, with a label that is read at each scrape.</summary>
internal sealed class InfoMetric(string label, Func<string> read) : Metric
{
    internal override void WriteTo(IMetricOutput output, string name, string labels)
        => output.Sample(name, MetricText.Labels([label], [read()]), 1);
}
