using System.Diagnostics.Metrics;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Telemetry;

/// <summary>
/// The server's metrics as observable instruments under their own names, so that one definition serves Prometheus and
/// OTLP. A histogram is exported as in Prometheus: counters of its buckets (label <c>le</c>), sum and count.
/// </summary>
internal sealed class MetricBridge : IDisposable
{
    public const string MeterName = "ActorEtcd";

    private readonly Meter _meter = new(MeterName);

    public MetricBridge(MetricRegistry registry) => registry.Observe(Publish);

    public void Dispose() => _meter.Dispose();

    private void Publish(MetricFamily family)
    {
        if (family.Type == MetricType.Gauge)
        {
            _meter.CreateObservableGauge(family.Name, () => Read(family, family.Name), description: family.Help);
            return;
        }

        foreach (var part in family.Type == MetricType.Counter ? [family.Name] : Histogram.PartsOf(family.Name))
        {
            _meter.CreateObservableCounter(part, () => Read(family, part), description: family.Help);
        }
    }

    private static List<Measurement<double>> Read(MetricFamily family, string name)
    {
        var reader = new Reader(name);
        family.WriteTo(reader);
        return reader.Measurements;
    }

    private sealed class Reader(string wanted) : IMetricOutput
    {
        public List<Measurement<double>> Measurements { get; } = [];

        public void Head(string name, string help, MetricType type)
        {
        }

        public void Sample(string name, string labels, double value)
        {
            if (name == wanted)
            {
                Measurements.Add(new Measurement<double>(value, MetricText.ParseLabels(labels)));
            }
        }
    }
}
