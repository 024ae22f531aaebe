namespace ActorEtcd.Host.Server.Observability.Metrics;

/// <summary>A count that only grows. Thread-safe and lock-free.</summary>
internal sealed class Counter : Metric
{
    private long _value;

    public long Value => Volatile.Read(ref _value);

    public void Increment() => Interlocked.Increment(ref _value);

    public void Add(long amount) => Interlocked.Add(ref _value, amount);

    internal override void WriteTo(IMetricOutput output, string name, string labels) => output.Sample(name, labels, Value);
}
