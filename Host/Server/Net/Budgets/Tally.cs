namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>What a connection, an address or all clients currently consume. Thread-safe.</summary>
internal sealed class Tally
{
    public const int Resources = (int)ClientResource.BufferedBytes + 1;

    private readonly long[] _amounts = new long[Resources];

    public long this[ClientResource resource] => Volatile.Read(ref _amounts[(int)resource]);

    /// <returns>The new amount.</returns>
    public long Add(ClientResource resource, long amount) => Interlocked.Add(ref _amounts[(int)resource], amount);
}
