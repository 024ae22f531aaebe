using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>A ring buffer with the last hour of one member's metric samples.</summary>
internal sealed class MemberSamples(ulong id)
{
    public const int Capacity = 360;

    private readonly Lock _gate = new();
    private readonly Queue<(long At, double[] Values)> _samples = new(Capacity);

    public ulong Id => id;

    public string Name { get; set; } = "";

    /// <summary>The error of the last scrape; null if it succeeded.</summary>
    public string? Fault { get; private set; }

    /// <summary>The last scrape; null if it failed.</summary>
    public MetricSet? Latest { get; private set; }

    /// <summary>The scrape before the last.</summary>
    public MetricSet? Earlier { get; private set; }

    public SafeToStopReport? Readiness { get; set; }

    /// <summary>When the last complete sampling began, as a timestamp of the sampler's clock.</summary>
    public long SampledAt { get; set; }

    public void Add(long at, MetricSet metrics)
    {
        var values = MetricColumns.Read(metrics);
        lock (_gate)
        {
            Fault = null;
            (Earlier, Latest) = (Latest, metrics);
            if (_samples.Count == Capacity)
            {
                _samples.Dequeue();
            }

            _samples.Enqueue((at, values));
        }
    }

    public void Failed(string reason) => (Fault, Latest, Earlier, Readiness) = (reason, null, null, null);

    public (long At, double[] Values)[] Since(long moment)
    {
        lock (_gate)
        {
            return [.. _samples.Where(sample => sample.At > moment)];
        }
    }
}
