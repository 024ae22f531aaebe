using ActorEtcd.Messages;

namespace ActorEtcd.Concurrency;

/// <summary>The lease requests that a <see cref="Session"/> sends to a cluster.</summary>
internal interface ILeaseStore
{
    Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken);

    /// <summary>Sends one renewal. The session retries, because it must know when the successful attempt was sent.</summary>
    /// <returns>The TTL in seconds; zero or less if the lease no longer exists.</returns>
    Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Revokes the lease. Succeeds if it no longer exists.</summary>
    Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken);
}
