using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A held lock, or the leadership of an election. Thread-safe.</summary>
/// <remarks>
/// A process can be paused between checking <see cref="IsHeld"/> and acting on it. Guard writes to the store with <see cref="Key"/>,
/// and writes to other systems with <see cref="FencingRevision"/>.
/// </remarks>
public class EtcdHeldKey : IEtcdHeldKey, ILiveHandle
{
    private readonly Session _session;
    private readonly Claim _claim;

    internal EtcdHeldKey(Session session, Claim claim)
    {
        _session = session;
        _claim = claim;
    }

    /// <summary>The holder's key. A transaction with <see cref="EtcdTransaction.IfExists"/> on it succeeds only while the lock is held.</summary>
    public Bytes Key => _claim.Key;

    /// <summary>
    /// The fencing token: the create revision of <see cref="Key"/>. Every later holder has a higher one, so a resource that rejects
    /// tokens below the highest it has seen rejects former holders.
    /// </summary>
    public long FencingRevision => _claim.FencingRevision;

    /// <summary>Whether the lock is still held. Checks the monotonic clock and sends no request. Once false, it stays false.</summary>
    public bool IsHeld => _session.IsActive;

    /// <summary>
    /// Cancelled a tenth of the TTL before the lease can expire, when the actor system terminates, and on disposal. If another client
    /// revokes the lease or deletes the key, the lock passes on at once and this token is cancelled afterwards.
    /// </summary>
    public CancellationToken Lost => _session.Lost;

    /// <summary>Publishes a new value for this leader, without a new election. The write is linearizable.</summary>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.NotLeader"/>: the leadership has ended and nothing was written. After a timeout the outcome is unknown.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task ProclaimAsync(Bytes value, CancellationToken cancellationToken = default)
    {
        if (!IsHeld || !(await _claim.ProclaimAsync(value, cancellationToken).ConfigureAwait(false)).Succeeded)
        {
            throw new EtcdException(EtcdError.NotLeader);
        }
    }

    /// <summary>Cancels <see cref="Lost"/>, then releases the lock.</summary>
    /// <remarks>Never throws, and waits at most ten seconds. A lock that cannot be released passes on when its lease expires.</remarks>
    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
