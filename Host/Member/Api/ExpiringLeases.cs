namespace ActorEtcd.Host.Member.Api;

/// <summary>Bounds the leases of this client's expiring puts, by giving a key one of its earlier ones again.</summary>
/// <remarks>
/// Any client may attach a key to a lease at any time, and etcd cannot revoke on a condition. So no lease that was
/// used is revoked here, and the worst outcome of a race is a key that expires late. A lease never passes to another
/// key, because a caller may revoke it.
/// </remarks>
internal sealed class ExpiringLeases(TimeProvider time)
{
    private const double LateSecondsMax = 2;

    /// <summary>Protects a writer that revokes its key's earlier leases from what other keys leave behind.</summary>
    private const int SparedPerKey = 4;

    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(5);

    private readonly long _startedAt = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Dictionary<Bytes, LinkedList<Lease>> _byKey = [];
    private readonly Dictionary<LeaseId, LinkedListNode<Lease>> _byId = [];
    private readonly SortedSet<(double EndsAt, long Id)> _byEnd = [];

    /// <summary>
    /// Each put gets a new lease until this many have been replaced, but neither revoked nor expired. An application
    /// that revokes them itself thus never hits a current one.
    /// </summary>
    public int ReplacedMax { get; init; } = 1000;

    private double Now => time.GetElapsedTime(_startedAt).TotalSeconds;

    public async Task<LeaseId> PutAsync(
        BackendStore store, Bytes key, double seconds, Func<LeaseId, Task> put, CancellationToken stop)
    {
        var now = Now;
        var wanted = new Lease(LeaseId.None, key.ToArray(), (long)Math.Ceiling(seconds), now + seconds);
        if (Take(wanted) is { } earlier && await TryReuseAsync(store, earlier, wanted, put, stop).ConfigureAwait(false))
        {
            return earlier.Id;
        }

        var id = (await store.GrantAsync(wanted.Seconds, stop).ConfigureAwait(false)).Id;
        var isRefused = false;
        try
        {
            await put(id).ConfigureAwait(false);
            return id;
        }
        catch (EtcdException refusal) when (refusal.Error
            is EtcdError.PermissionDenied or EtcdError.PrefixQuotaExceeded or EtcdError.RequestTooLarge)
        {
            // No key has had this lease, and no caller knows it. After other failures, the put may have been applied.
            isRefused = true;
            await store.RevokeAsync(id, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        finally
        {
            Remember(isRefused ? null : wanted with { Id = id, EndsAt = now + wanted.Seconds });
        }
    }

    public void Forget(LeaseId id)
    {
        lock (_gate)
        {
            if (_byId.Remove(id, out var node) && node.List is { } ofKey)
            {
                _byEnd.Remove((node.Value.EndsAt, id.Value));
                ofKey.Remove(node);
                if (ofKey.Count == 0)
                {
                    _byKey.Remove(node.Value.Key);
                }
            }
        }
    }

    private static async Task<bool> TryRenewAsync(BackendStore store, Lease lease, CancellationToken stop)
    {
        try
        {
            return await store.RenewAsync(lease.Id, RenewalTimeout, stop).ConfigureAwait(false) >= lease.Seconds;
        }
        catch (Exception failure) when (failure is EtcdException or TimeoutException)
        {
            // A renewal is a single attempt. The grant that follows outlasts a failover.
            return false;
        }
    }

    private async Task<bool> TryReuseAsync(
        BackendStore store, Lease lease, Lease wanted, Func<LeaseId, Task> put, CancellationToken stop)
    {
        var kept = lease;
        try
        {
            var (secondsLeft, keys) = await store.InspectAsync(lease.Id, stop).ConfigureAwait(false);
            if (keys > 0)
            {
                // A renewal would prolong the keys that callers have attached.
                return false;
            }

            // The store's count is rounded down. It also covers the time for which this machine was suspended.
            var endsOnTime = lease.EndsWith(wanted) && Now + secondsLeft + 1 >= wanted.EndsAt;
            if (!endsOnTime)
            {
                var isRenewable = secondsLeft >= 0 && lease.Seconds == wanted.Seconds;
                if (!isRenewable || !await TryRenewAsync(store, lease, stop).ConfigureAwait(false))
                {
                    kept = null;
                    return false;
                }

                kept = lease with { EndsAt = wanted.EndsAt };
            }

            await put(lease.Id).ConfigureAwait(false);
            return true;
        }
        catch (EtcdException refusal) when (refusal.Error is EtcdError.LeaseNotFound or EtcdError.PermissionDenied)
        {
            // The lease has just ended, or has another user's key.
            kept = null;
            return false;
        }
        finally
        {
            Remember(kept);
        }
    }

    /// <summary>Removes the oldest fitting lease of the key, so that only one put uses it. The newest stay.</summary>
    private Lease? Take(Lease wanted)
    {
        lock (_gate)
        {
            while (_byEnd.Count > 0 && _byEnd.Min.EndsAt <= Now)
            {
                Forget(new LeaseId(_byEnd.Min.Id));
            }

            var hasMany = _byId.Count - _byKey.Count >= ReplacedMax;
            var found = hasMany && _byKey.TryGetValue(wanted.Key, out var ofKey)
                ? ofKey.SkipLast(Math.Min(SparedPerKey, ReplacedMax))
                    .FirstOrDefault(lease => lease.Seconds == wanted.Seconds || lease.EndsWith(wanted))
                : null;
            Forget(found?.Id ?? LeaseId.None);
            return found;
        }
    }

    private void Remember(Lease? lease)
    {
        if (lease is null)
        {
            return;
        }

        lock (_gate)
        {
            Forget(lease.Id);
            var ofKey = _byKey.TryGetValue(lease.Key, out var known) ? known : _byKey[lease.Key] = [];
            _byId[lease.Id] = ofKey.AddLast(lease);
            _byEnd.Add((lease.EndsAt, lease.Id.Value));
        }
    }

    /// <param name="EndsAt">The earliest expiry, in the seconds of <see cref="Now"/>.</param>
    private sealed record Lease(LeaseId Id, Bytes Key, long Seconds, double EndsAt)
    {
        /// <summary>True for the puts of a key with a fixed deadline, whose TTL shrinks.</summary>
        public bool EndsWith(Lease wanted) => EndsAt - wanted.EndsAt is >= 0 and <= LateSecondsMax;
    }
}
