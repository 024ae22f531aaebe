#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>The election of an <see cref="IEtcdLeaderWorker"/>.</summary>
public sealed class EtcdLeaderOptions
{
    /// <summary>Precedes the name of the election; <c>leaders/</c> by default.</summary>
    public string Prefix { get; set; } = "leaders/";

    /// <summary>What observers see while this instance leads; by default the machine's name.</summary>
    public string Value { get; set; } = Environment.MachineName;

    /// <summary>How long a crashed leader blocks the others; 10 seconds by default.</summary>
    public TimeSpan TimeToLive { get; set; } = TimeSpan.FromSeconds(10);
}
