using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Api;

/// <summary>Writes each key under a new lease, and revokes the empty leases of its earlier writes.</summary>
/// <remarks>
/// Half of such a lease's ID is a hash of the other half and the key. Any process can thus tell it from a lease that
/// has an owner. Renewing the old lease would be cheaper, but a caller that revokes it would delete the new value.
/// </remarks>
internal sealed class ExpiringKeys(BackendStore store)
{
    private const int RememberedMax = 10_000;

    private readonly Lock _gate = new();

    /// <summary>
    /// By the hash of a key, the leases that its next put may not report: the last one, if the key is deleted or cannot
    /// be read, and the one before, which other keys still shared.
    /// </summary>
    private readonly Dictionary<int, (LeaseId Last, LeaseId Shared)> _remembered = [];

    public async Task<LeaseId> PutAsync(Bytes key, Bytes value, long ttlSeconds, CancellationToken cancellationToken)
    {
        var lease = await GrantAsync(key, ttlSeconds, cancellationToken).ConfigureAwait(false);

        // Read before the put, so that the key has certainly left these leases after it.
        var (last, shared) = Recall(key);
        LeaseId replaced;
        try
        {
            replaced = await ReplaceAsync(new PutRequest(key, value, lease), cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (refusal.Error is EtcdError.PermissionDenied or EtcdError.EmptyKey
            or EtcdError.PrefixQuotaExceeded or EtcdError.RequestTooLarge or EtcdError.TooManyRequests)
        {
            // Other failures leave the lease to expire: if the put was applied, revoking would delete the key.
            await store.RevokeAsync(lease, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        // The put has succeeded, whatever becomes of this. Waiting keeps a fast caller from piling up leases.
        await RetireAsync(key, lease, [shared, last, replaced]).Observed().WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return lease;
    }

    private static LeaseId IdOf(Bytes key, int nonce)
    {
        byte[] input = [0, 0, 0, 0, .. key.Span];
        BinaryPrimitives.WriteInt32BigEndian(input, nonce);
        return new LeaseId(((long)nonce << 32) | BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(input)));
    }

    private static bool WasGrantedFor(Bytes key, LeaseId lease)
        => !lease.IsNone && lease == IdOf(key, (int)(lease.Value >> 32));

    private async Task<LeaseId> GrantAsync(Bytes key, long ttlSeconds, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var id = IdOf(key, RandomNumberGenerator.GetInt32(1, int.MaxValue));
                return (await store.GrantAsync(id, ttlSeconds, cancellationToken).ConfigureAwait(false)).Id;
            }
            catch (EtcdException refusal) when (refusal.Error == EtcdError.LeaseExist)
            {
                // The request was repeated after a lost response, or the ID is another's.
            }
        }
    }

    /// <returns>The key's previous lease, if it had one and the user may read it.</returns>
    private async Task<LeaseId> ReplaceAsync(PutRequest put, CancellationToken cancellationToken)
    {
        try
        {
            var result = await store.ExecuteAsync(put with { PrevKv = true }, cancellationToken).ConfigureAwait(false);
            return result is PutResult { PrevKv: { } previous } ? KeyValue.Parse(previous.Span).Lease : LeaseId.None;
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.PermissionDenied)
        {
            await store.ExecuteAsync(put, cancellationToken).ConfigureAwait(false);
            return LeaseId.None;
        }
    }

    private async Task RetireAsync(Bytes key, LeaseId current, LeaseId[] earlier)
    {
        Remember(key, current, LeaseId.None);
        foreach (var lease in earlier.Distinct().Where(lease => WasGrantedFor(key, lease)))
        {
            switch (await store.CountKeysAsync(lease, CancellationToken.None).ConfigureAwait(false))
            {
                case 0:
                    await store.RevokeAsync(lease, CancellationToken.None).ConfigureAwait(false);
                    break;
                case > 0:
                    Remember(key, current, lease);
                    break;
            }
        }
    }

    private (LeaseId Last, LeaseId Shared) Recall(Bytes key)
    {
        lock (_gate)
        {
            _remembered.Remove(key.GetHashCode(), out var leases);
            return leases;
        }
    }

    private void Remember(Bytes key, LeaseId last, LeaseId shared)
    {
        lock (_gate)
        {
            if (_remembered.Count == RememberedMax)
            {
                _remembered.Clear();
            }

            _remembered[key.GetHashCode()] = (last, shared);
        }
    }
}
