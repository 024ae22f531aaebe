#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Where the locks of <c>IDistributedLockProvider</c> are, and how long they last.</summary>
public sealed class EtcdDistributedLockOptions
{
    /// <summary>Precedes the name of each lock; <c>locks/</c> by default.</summary>
    public string Prefix { get; set; } = "locks/";

    /// <summary>How long a crashed holder blocks the others; 10 seconds by default.</summary>
    public TimeSpan TimeToLive { get; set; } = TimeSpan.FromSeconds(10);
}
