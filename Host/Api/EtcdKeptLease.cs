using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A lease that is renewed in the background until it is disposed or lost. Thread-safe.</summary>
public class EtcdKeptLease : IEtcdKeptLease, ILiveHandle
{
    private readonly Session _session;

    internal EtcdKeptLease(Session session) => _session = session;

    /// <summary>The lease ID. Pass it to a put to attach the key to this lease.</summary>
    public LeaseId Id => _session.Lease;

    /// <summary>
    /// Cancelled a tenth of the TTL before the lease can expire, when a renewal finds it revoked, when the actor system terminates, and
    /// on disposal. Reading this property checks the clock; a token saved earlier depends on a timer.
    /// </summary>
    public CancellationToken Lost => _session.Lost;

    /// <summary>Cancels <see cref="Lost"/>, then revokes the lease, which deletes its keys.</summary>
    /// <remarks>Never throws, and waits at most ten seconds. A lease that cannot be revoked expires.</remarks>
    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
