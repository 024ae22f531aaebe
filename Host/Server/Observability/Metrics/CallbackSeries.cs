namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>Series that come and go: their label values and values are read at each scrape.</summary>
internal sealed class CallbackSeries(string[] labelNames, Func<IEnumerable<(string[] Labels, double Value)>> read) : Metric
{
    internal override void WriteTo(IMetricOutput output, string name, string labels)
    {
        foreach (var series in read())
        {
            output.Sample(name, MetricText.Labels(labelNames, series.Labels), series.Value);
        }
    }
}
