using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Api.Workers;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// Leases, locks and elections.
[SuppressMessage("Reliability", "CA1001", Justification = "A cancellation source without a timer holds no resources.")]
public abstract partial class Etcd
{
    private static readonly TimeSpan LockTimeToLive = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WithdrawalGrace = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _terminated = new();

    internal LeaseSweeper Sweeper { get; set; } = new(TimeProvider.System);

    /// <summary>Not Akka's scheduler: a holder's deadline must also fire when that has stopped.</summary>
    internal TimeProvider SessionTime { get; set; } = TimeProvider.System;

    internal SessionOptions SessionOptions
        => new(SessionTime) { Stopping = _terminated.Token, LossTimers = DedicatedTimers.Shared };

    /// <summary>Retries key-value requests through elections, outages and restarts of the node.</summary>
    internal BackendStore RetryingStore => DirectStore.Retrying(cancellationToken => _terminated.IsCancellationRequested
        ? throw new EtcdException(EtcdError.Stopped)
        : SessionTime.DelayAsync(Delays.Retry, cancellationToken));

    /// <summary>Grants a lease and renews it in the background. Keys written with its ID are deleted when it ends.</summary>
    /// <param name="timeToLive">How long the lease outlives its last renewal. Rounded up to whole seconds and to the cluster's minimum.</param>
    /// <param name="cancellationToken">Cancels the wait. A lease that was granted nevertheless expires.</param>
    /// <returns>The lease. Disposing it revokes it.</returns>
    /// <exception cref="EtcdException">The request timed out, the TTL is too large, or the store is out of space.</exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task<EtcdKeptLease> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default)
        => HandleOf(await OpenSessionAsync(timeToLive, cancellationToken).ConfigureAwait(false));

    /// <summary>Writes a key that expires, under a new lease that nobody renews.</summary>
    /// <remarks>
    /// Later calls revoke this client's leases that have no keys left, if they are 30 seconds old or it has over 1,000.
    /// For a lease that other clients attach keys to, use <see cref="GrantLeaseAsync"/>.
    /// </remarks>
    /// <param name="timeToLive">Rounded up to whole seconds and to the cluster's minimum.</param>
    /// <returns>The lease. It is also the key's <see cref="EtcdEntry.Lease"/>, and other puts can share it.</returns>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    public async Task<LeaseId> PutExpiringAsync(
        Bytes key, Bytes value, TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        var seconds = (long)Math.Ceiling(timeToLive.TotalSeconds);
        DirectStore.Sweeper = Sweeper;
        var sweep = Sweeper.SweepAsync(DirectStore, cancellationToken);
        var lease = (await DirectStore.GrantAsync(seconds, cancellationToken).ConfigureAwait(false)).Id;
        try
        {
            await PutAsync(key, value, lease, cancellationToken).ConfigureAwait(false);

            // Waiting keeps a fast caller from piling up leases.
            await sweep.ConfigureAwait(false);
            return lease;
        }
        catch (EtcdException refusal) when (refusal.Error
            is EtcdError.PermissionDenied or EtcdError.PrefixQuotaExceeded or EtcdError.RequestTooLarge)
        {
            // Other failures leave the lease to the sweeper: if the put was applied, revoking would delete the key.
            await RevokeLeaseAsync(lease, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        finally
        {
            Sweeper.Add(lease, key);
        }
    }

    /// <summary>Grants a lease that is not renewed, so that a transaction can write keys that expire.</summary>
    /// <remarks>Use it at once: without keys, it is revoked like a lease of <see cref="PutExpiringAsync"/>.</remarks>
    /// <param name="timeToLive">Rounded up to whole seconds and to the cluster's minimum.</param>
    /// <inheritdoc cref="GrantLeaseAsync" path="/exception"/>
    public async Task<LeaseId> GrantExpiringLeaseAsync(
        TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        var seconds = (long)Math.Ceiling(timeToLive.TotalSeconds);
        DirectStore.Sweeper = Sweeper;

        // A slow sweep after the grant would use up the lease before the caller can attach a key.
        await Sweeper.SweepAsync(DirectStore, cancellationToken).ConfigureAwait(false);
        var lease = (await DirectStore.GrantAsync(seconds, cancellationToken).ConfigureAwait(false)).Id;
        Sweeper.Add(lease);
        return lease;
    }

    /// <summary>Asks how long a lease lasts unless it is renewed.</summary>
    /// <returns>The time in whole seconds, or null if the lease does not exist.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public async Task<TimeSpan?> TimeToLiveAsync(LeaseId lease, CancellationToken cancellationToken = default)
    {
        var seconds = await DirectStore.Telemetry
            .RunAsync<long>("lease_ttl", () => new(Backend.TimeToLiveAsync(lease, cancellationToken)))
            .ConfigureAwait(false);
        return seconds < 0 ? null : TimeSpan.FromSeconds(seconds);
    }

    /// <summary>Revokes any client's lease, which deletes its keys. Succeeds if the lease does not exist.</summary>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    public Task RevokeLeaseAsync(LeaseId lease, CancellationToken cancellationToken = default)
        => DirectStore.RevokeAsync(lease, cancellationToken);

    /// <summary>Acquires the lock of <see cref="LockAsync"/> if it is free, without waiting for a holder.</summary>
    /// <returns>The held lock, or null if it has a holder. Disposing it releases it.</returns>
    /// <inheritdoc cref="LockAsync" path="/exception"/>
    public async Task<EtcdHeldKey?> TryLockAsync(
        Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
    {
        var queue = new KeyQueue(DirectStore, name.NotNull(nameof(name)));
        var session = await OpenSessionAsync(timeToLive ?? LockTimeToLive, cancellationToken).ConfigureAwait(false);
        EtcdHeldKey? held = null;
        try
        {
            var claim = await queue.TryAcquireAsync(session, cancellationToken).ConfigureAwait(false);
            if (claim is not null)
            {
                (claim with { Store = RetryingStore }).Monitor(session);
                held = session.IsActive ? HandleOf(session, claim) : throw new EtcdException(EtcdError.LeaseNotFound);
                Faults?.Acquired(name, session);
            }

            return held;
        }
        finally
        {
            if (held is null)
            {
                await WithdrawAsync(session, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Acquires a cluster-wide lock. Waiters get it in the order of their arrival.</summary>
    /// <remarks>
    /// The lock is not reentrant. It is shared with <c>etcdctl lock</c> and etcd's client libraries.
    /// </remarks>
    /// <param name="name">The name of the lock.</param>
    /// <param name="timeToLive">
    /// How long a crashed holder blocks the others; 10 seconds by default. It limits neither the wait nor the holding.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait and leaves the queue. It has no effect once the lock is held.</param>
    /// <returns>The held lock. Disposing it releases it.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="name"/> is a null string or array.</exception>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="timeToLive"/> is negative or infinite.</exception>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.LeaseNotFound"/>: the waiter lost its lease or key, for example in a partition. Otherwise as for
    /// <see cref="GrantLeaseAsync"/>. The lock is not held, and the call can be repeated.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public Task<EtcdHeldKey> LockAsync(Bytes name, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
        => CampaignAsync(name, default, timeToLive, cancellationToken);

    /// <summary>Waits until this candidate leads an election. Candidates lead in the order of their arrival.</summary>
    /// <remarks>An election is a lock whose holder publishes a value. It is shared with <c>etcdctl elect</c>.</remarks>
    /// <param name="name">The name of the election.</param>
    /// <param name="value">What observers see while this candidate leads, such as its address.</param>
    /// <param name="timeToLive">How long a crashed leader blocks the others; 10 seconds by default.</param>
    /// <param name="cancellationToken">Withdraws the candidate. It has no effect once the candidate leads.</param>
    /// <returns>The leadership. Disposing it resigns.</returns>
    /// <inheritdoc cref="LockAsync" path="/exception"/>
    public async Task<EtcdHeldKey> CampaignAsync(Bytes name, Bytes value, TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
    {
        var queue = new KeyQueue(RetryingStore, name.NotNull(nameof(name)));
        var lifetime = timeToLive ?? LockTimeToLive;
        return await DirectStore.Telemetry
            .RunAsync("campaign", () => AcquireAsync(name, queue, value, lifetime, cancellationToken))
            .ConfigureAwait(false);
    }

    /// <summary>Reads the leader of an election. The read is linearizable.</summary>
    /// <returns>The leader's key and value, or null if there is none. Its create revision is the leader's fencing revision.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public async Task<EtcdEntry?> LeaderAsync(Bytes name, CancellationToken cancellationToken = default)
        => EntriesOf(await new KeyQueue(DirectStore, name.NotNull(nameof(name))).LeaderAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault();

    /// <summary>Observes an election, through outages and restarts of the node.</summary>
    /// <returns>The current leader, then each change of the leader or its value; null while there is no leader.</returns>
    /// <remarks>The sequence is in order, but may lag behind the cluster and skip a brief leader.</remarks>
    /// <exception cref="EtcdException"><see cref="EtcdError.Stopped"/>: the actor system has terminated.</exception>
    /// <exception cref="OperationCanceledException">As for <see cref="WatchAsync"/>.</exception>
    public IAsyncEnumerable<EtcdEntry?> LeadersAsync(Bytes name, CancellationToken cancellationToken = default)
        => UntilHostStopsAsync(ObserveAsync(name, CancellationToken.None), cancellationToken);

    private async IAsyncEnumerable<EtcdEntry?> ObserveAsync(
        Bytes name, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _terminated.Token);
        var leaders = Channel.CreateBounded<Bytes>(1);
        var observing = new KeyQueue(RetryingStore, name.NotNull(nameof(name)))
            .ObserveAsync((_, leader) => leaders.Writer.WriteAsync(leader, stop.Token), stop.Token);
        _ = observing.ContinueWith(_ => leaders.Writer.Complete(), TaskScheduler.Default);
        try
        {
            await foreach (var leader in leaders.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return leader.IsEmpty ? null : EtcdEntry.Of(leader.Memory);
            }

            await (_terminated.IsCancellationRequested ? throw new EtcdException(EtcdError.Stopped) : observing).ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await observing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // A cancelled caller waits only as long as a healthy store needs. The revocation goes on without it.
    private static async Task WithdrawAsync(Session session, CancellationToken cancellationToken)
    {
        var closing = session.DisposeAsync().AsTask();
        await closing.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await closing.WaitAsync(WithdrawalGrace, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // The cluster would raise InfiniteTimeSpan, which is negative, to its minimum of a second or two.
    private async Task<Session> OpenSessionAsync(TimeSpan timeToLive, CancellationToken stop)
    {
        var session = timeToLive >= TimeSpan.Zero
            ? await Session.OpenAsync(DirectStore, timeToLive, SessionOptions, stop).ConfigureAwait(false)
            : throw new ArgumentOutOfRangeException(
                nameof(timeToLive), "a time to live cannot be negative or infinite; to limit a wait, cancel its token");
        Faults?.Keeps(session);
        return session;
    }

    private async ValueTask<EtcdHeldKey> AcquireAsync(
        Bytes name, KeyQueue queue, Bytes value, TimeSpan timeToLive, CancellationToken cancellationToken)
    {
        var session = await OpenSessionAsync(timeToLive, cancellationToken).ConfigureAwait(false);
        try
        {
            var claim = await queue.AcquireAsync(session, value, cancellationToken).ConfigureAwait(false)
                ?? throw new EtcdException(session.State == SessionState.Stopped ? EtcdError.Stopped : EtcdError.LeaseNotFound);
            Faults?.Acquired(name, session);

            // Proclamations are not retried: a delayed duplicate could overwrite a newer value.
            return HandleOf(session, claim with { Store = DirectStore });
        }
        catch
        {
            await WithdrawAsync(session, cancellationToken).ConfigureAwait(false);
            throw;
        }
    }
}
