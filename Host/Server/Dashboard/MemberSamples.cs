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

    /// <summary>The values of the last scrape; null if it failed.</summary>
    public double[]? Latest { get; private set; }

    /// <summary>What was wrong with the member at its last successful scrape.</summary>
    public (string Column, double Value)[] Symptoms { get; set; } = [];

    /// <summary>The release of ActorEtcd at the last successful scrape; null for etcd.</summary>
    public string? Release { get; set; }

    public void Add(long at, double[] values)
    {
        lock (_gate)
        {
            Fault = null;
            Latest = values;
            if (_samples.Count == Capacity)
            {
                _samples.Dequeue();
            }

            _samples.Enqueue((at, values));
        }
    }

    public void Failed(string reason) => (Fault, Latest) = (reason, null);

    public (long At, double[] Values)[] Since(long moment)
    {
        lock (_gate)
        {
            return [.. _samples.Where(sample => sample.At > moment)];
        }
    }
}
