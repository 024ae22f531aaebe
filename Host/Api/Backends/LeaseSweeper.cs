using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>Revokes the leases of this client's expiring puts once they have no keys.</summary>
/// <remarks>
/// Each put adds one lease and checks the two oldest, so about half of those beyond <see cref="SparedMax"/> have keys.
/// etcd cannot revoke a lease on a condition, so the client's writes exclude the revocation here instead.
/// </remarks>
internal sealed class LeaseSweeper(TimeProvider time)
{
    /// <summary>A caller may still attach keys to a lease that another task's put has just emptied.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>A put waits for the check, so a lease with more keys takes several turns.</summary>
    public const int ReadsPerCheckMax = 16;

    private readonly Lock _gate = new();
    private readonly Dictionary<LeaseId, Lease> _leases = [];
    private readonly Queue<(Lease Lease, long Since)> _queue = new();

    /// <summary>With more leases than this, the oldest get no grace.</summary>
    public int SparedMax { get; init; } = 1000;

    public void Add(LeaseId id, Bytes? key = null)
    {
        lock (_gate)
        {
            _leases[id] = key is { } first ? new Lease(id) { Keys = { first.ToArray() } } : new Lease(id);
            _queue.Enqueue((_leases[id], time.GetTimestamp()));
        }
    }

    /// <summary>Never throws: a lease whose check fails gets another turn.</summary>
    public async Task SweepAsync(BackendStore store, CancellationToken cancellationToken)
        => await Task.WhenAll(CheckOldestAsync(store, cancellationToken), CheckOldestAsync(store, cancellationToken))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Sends a request. Each lease that it names is either spared, or gone before it is applied.</summary>
    public async ValueTask<OpResult> GuardAsync(
        BackendStore store, RequestOp request, Func<ValueTask<OpResult>> send, CancellationToken cancellationToken)
    {
        var pinned = Pin(request);
        try
        {
            foreach (var lease in pinned.Where(static lease => lease.IsRevoking))
            {
                await store.RevokeAsync(lease.Id, cancellationToken).ConfigureAwait(false);
            }

            return await send().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                pinned.ForEach(static lease => lease.Writers--);
            }
        }
    }

    private static async Task<bool> HasLeaseAsync(BackendStore store, Bytes key, LeaseId id, CancellationToken stop)
    {
        try
        {
            var found = await store.RangeAsync(new RangeRequest { Key = key }, stop).ConfigureAwait(false);
            return found.Kvs is [var record] && KeyValue.Parse(record.Span).Lease == id;
        }
        catch (EtcdException refusal) when (refusal.Error
            is EtcdError.PermissionDenied or EtcdError.EmptyKey or EtcdError.RequestTooLarge)
        {
            // The count of the lease's keys decides alone.
            return false;
        }
    }

    private List<Lease> Pin(RequestOp request)
    {
        List<Lease> pinned = [];
        var pending = new Stack<RequestOp>([request]);
        while (pending.TryPop(out var next))
        {
            if (next is TxnRequest txn)
            {
                foreach (var child in (RequestOp[])[.. txn.Success.AsSpan(), .. txn.Failure.AsSpan()])
                {
                    pending.Push(child);
                }
            }
            else if (next is PutRequest { Lease.IsNone: false } put)
            {
                lock (_gate)
                {
                    if (_leases.TryGetValue(put.Lease, out var lease))
                    {
                        lease.Writers++;
                        lease.IsWritten = true;
                        lease.Keys.Add(put.Key.ToArray());
                        pinned.Add(lease);
                    }
                }
            }
        }

        return pinned;
    }

    private async Task CheckOldestAsync(BackendStore store, CancellationToken stop)
    {
        Lease lease;
        Bytes[] keys;
        lock (_gate)
        {
            var isDue = _queue.TryPeek(out var oldest)
                && (_queue.Count > SparedMax || time.GetElapsedTime(oldest.Since) >= Grace);
            if (!isDue)
            {
                return;
            }

            lease = _queue.Dequeue().Lease;
            lease.IsWritten = lease.Writers > 0;
            keys = [.. lease.Keys.Take(ReadsPerCheckMax)];
        }

        var isGone = false;
        try
        {
            isGone = await TryRevokeAsync(store, lease, keys, stop).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                if (isGone)
                {
                    _leases.Remove(lease.Id);
                }
                else
                {
                    _queue.Enqueue((lease, time.GetTimestamp()));
                }
            }
        }
    }

    /// <returns>Whether the lease is gone.</returns>
    private async Task<bool> TryRevokeAsync(BackendStore store, Lease lease, Bytes[] keys, CancellationToken stop)
    {
        // These reads are linearizable. etcd's count, which also finds the keys of other clients, is not.
        foreach (var key in keys)
        {
            if (await HasLeaseAsync(store, key, lease.Id, stop).ConfigureAwait(false))
            {
                return false;
            }
        }

        var count = await store.CountKeysAsync(lease.Id, stop).ConfigureAwait(false);
        lock (_gate)
        {
            // A write during the check may have attached one of these keys again.
            lease.Keys.ExceptWith(lease.IsWritten ? [] : keys);
            if (count != 0 || lease.IsWritten || lease.Keys.Count > 0)
            {
                return count is null;
            }

            lease.IsRevoking = true;
        }

        await store.RevokeAsync(lease.Id, stop).ConfigureAwait(false);
        return true;
    }

    private sealed class Lease(LeaseId id)
    {
        public LeaseId Id => id;

        /// <summary>The keys that this client has tried to attach, and has not found detached since.</summary>
        public HashSet<Bytes> Keys { get; } = [];

        public int Writers { get; set; }

        /// <summary>Whether a write has overlapped the current check.</summary>
        public bool IsWritten { get; set; }

        public bool IsRevoking { get; set; }
    }
}
