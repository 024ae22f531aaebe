using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;
using Akka.Actor;
using Akka.Coordination;
using Akka.Event;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// An Akka.Coordination lease stored in the cluster of this actor system's node: <c>GetLease(name, "akka.etcd.coordination", owner)</c>.
/// Thread-safe.
/// </summary>
/// <remarks>
/// <c>heartbeat-timeout</c> is the TTL. A holder that cannot renew loses the lease a tenth of the TTL before another owner can acquire
/// it. Owner names must be unique among running processes: an owner takes over a lease held under its own name at once.
/// </remarks>
[SuppressMessage("Reliability", "CA1001", Justification = "A semaphore whose wait handle is not used holds no resources.")]
public sealed class EtcdLease : Akka.Coordination.Lease, IActorHandle
{
    private static readonly TimeSpan AkkaDefaultTimeout = TimeSpan.FromSeconds(120);

    private readonly ExtendedActorSystem _system;

    // Operations run in order, so that a release also undoes an acquisition that is still in progress.
    private readonly SemaphoreSlim _operations = new(1);
    private volatile Holding? _holding;

    /// <summary>Called by Akka's <see cref="LeaseProvider"/>.</summary>
    public EtcdLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        _system = system;
        if (settings.TimeoutSettings.HeartbeatTimeout == AkkaDefaultTimeout && !system.Settings.Config.HasPath($"{EtcdLeaseOptions.Path}.heartbeat-timeout"))
        {
            Logging.GetLogger(system, "etcd").Warning(
                "lease [{0}] has Akka's default TTL, so a crashed holder blocks it for two minutes; call WithEtcdLease or lower heartbeat-timeout",
                settings.LeaseName);
        }
    }

    /// <summary>The fencing token, or null while the lease is not held. Every later holder has a higher one.</summary>
    /// <remarks>It is the mod revision of the lease's key, so <see cref="EtcdTransaction.IfUnchanged(Bytes, long)"/> can guard a write with it.</remarks>
    public long? FencingRevision => _holding is { Session.IsActive: true } held ? held.FencingRevision : null;

    /// <summary>Tries to acquire the lease, without waiting for another owner to release it. The decision is linearizable.</summary>
    /// <returns>True if this owner holds the lease, also if it did before; false if another owner does.</returns>
    /// <exception cref="LeaseTimeoutException">The cluster did not respond within <c>lease-operation-timeout</c>.</exception>
    /// <exception cref="LeaseException">The request failed; the inner exception has the cause.</exception>
    public override Task<bool> Acquire() => Acquire(null!);

    /// <inheritdoc cref="Acquire()"/>
    /// <param name="leaseLostCallback">
    /// Called once, on a dedicated thread, if the lease is lost other than by <see cref="Release"/>. Its argument is null if the lease was
    /// revoked or taken over, and otherwise the cause. It replaces the callback of an earlier call.
    /// </param>
    public override Task<bool> Acquire(Action<Exception?> leaseLostCallback)
        => RunAsync("acquired", token => HoldAsync(leaseLostCallback, token));

    /// <summary>Releases the lease. <see cref="CheckLease"/> turns false before another owner can acquire it.</summary>
    /// <returns>True, also if the lease was not held.</returns>
    /// <exception cref="LeaseException">The release was not confirmed. Call again, or let the lease expire.</exception>
    public override Task<bool> Release() => RunAsync("released", async cancellationToken =>
    {
        if (_holding is { Session.State: SessionState.Active or SessionState.Closed } held)
        {
            await held.Session.CloseAsync(cancellationToken).ConfigureAwait(false);
        }

        _holding = null;
        return true;
    });

    /// <summary>Whether this owner holds the lease. Checks the monotonic clock and sends no request, so it is also right after a pause.</summary>
    public override bool CheckLease() => FencingRevision is not null;

    private async Task<bool> HoldAsync(Action<Exception?>? leaseLostCallback, CancellationToken cancellationToken)
    {
        var held = _holding is { Session.IsActive: true } current ? current : await TryAcquireAsync(cancellationToken).ConfigureAwait(false);
        if (held is not null && leaseLostCallback is not null)
        {
            held.Callback.Unregister();
            held.Callback = held.Session.Lost.Register(() => ReportLoss(held.Session.State, leaseLostCallback));
        }

        return held is not null;
    }

    private async Task<Holding?> TryAcquireAsync(CancellationToken cancellationToken)
    {
        var etcd = Etcd.Get(_system);
        var store = etcd.RetryingStore;
        var key = Settings.LeaseConfig.GetString("prefix", "/akka/leases/") + Settings.LeaseName;
        var options = etcd.SessionOptions with { RenewalInterval = Settings.TimeoutSettings.HeartbeatInterval };
        var session = await Session.OpenAsync(store, Settings.TimeoutSettings.HeartbeatTimeout, options, cancellationToken).ConfigureAwait(false);
        etcd.Faults?.Keeps(session);
        try
        {
            var claim = await Claim
                .TryAcquireAsync(store, session, key, Settings.OwnerName, cancellationToken, ban: etcd.Downed?.OwnKey)
                .ConfigureAwait(false);
            if (claim is null)
            {
                return null;
            }

            return _holding = session.IsActive ? new Holding(session, claim.FencingRevision) : throw new EtcdException(EtcdError.LeaseNotFound);
        }
        finally
        {
            if (_holding?.Session != session)
            {
                // Also undoes a write of unknown outcome, and continues after the operation's timeout.
                await session.DisposeAsync().AsTask().Observed().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task<bool> RunAsync(string outcome, Func<CancellationToken, Task<bool>> operation)
    {
        using var timeout = new CancellationTokenSource(Settings.TimeoutSettings.OperationTimeout);

        // Earlier operations time out first. Yielding keeps the start of the node off the calling actor's thread.
        await _operations.WaitAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await operation(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new LeaseTimeoutException($"lease [{Settings.LeaseName}] was not {outcome} within {Settings.TimeoutSettings.OperationTimeout}");
        }
        catch (Exception failure)
        {
            throw new LeaseException($"lease [{Settings.LeaseName}] was not {outcome}: {failure.Message}", failure);
        }
        finally
        {
            _operations.Release();
        }
    }

    private void ReportLoss(SessionState state, Action<Exception?> callback)
    {
        if (state != SessionState.Closed)
        {
            Exception? cause = state switch
            {
                SessionState.TimedOut => new LeaseTimeoutException($"lease [{Settings.LeaseName}] could not be renewed and is about to expire"),
                SessionState.Stopped => new LeaseException($"lease [{Settings.LeaseName}] is lost because the actor system has terminated"),
                _ => null,
            };
            callback(cause);
        }
    }

    private sealed record Holding(Session Session, long FencingRevision)
    {
        public CancellationTokenRegistration Callback { get; set; }
    }
}
