using ActorEtcd.Host.Api.Backends;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// Refuses the plug-in's writes before the store's quota would. The NOSPACE alarm also stops leases and discovery, without which an
/// application cannot start in order to delete its events.
/// </summary>
internal sealed class SpaceGuard(IStoreSpace store, PluginSettings settings, TimeProvider time)
{
    /// <summary>Other instances write too, so one reading of the size covers only this fraction of the free space.</summary>
    private const int SharesOfFreeSpace = 16;

    /// <summary>Each halves the history, but other writers may keep adding to it.</summary>
    private const int CompactionsMax = 40;

    /// <summary>More than a tombstone takes beside its key, in etcd too.</summary>
    private const int TombstoneBytes = 96;

    private static readonly TimeSpan ReadingAgeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long _readAt;
    private long _allowance;
    private long _inFlight;
    private long _used;

    /// <summary>What deletions have taken of the reserve since the store last shrank.</summary>
    private long _tombstones;

    /// <summary>Counts a write as stored until the result is disposed.</summary>
    /// <param name="bytes">The size of the write.</param>
    /// <param name="helpsToFreeSpace">Whether deleting events may depend on this write, which can then use half of the reserve.</param>
    /// <param name="cancellationToken">Ends the wait for the store.</param>
    /// <exception cref="EtcdException"><see cref="EtcdError.NoSpace"/>.</exception>
    public Task<IDisposable> AdmitAsync(long bytes, bool helpsToFreeSpace, CancellationToken cancellationToken) =>
        AdmitAsync(bytes, helpsToFreeSpace, isDeletion: false, cancellationToken);

    /// <summary>
    /// The same for the tombstones of some keys. Between two compactions they can take a third of what is left of the reserve, since a fixed
    /// limit would stop every deletion once live data had passed it. If nearly nothing is left to protect, they are not limited.
    /// </summary>
    public Task<IDisposable> AdmitDeletionAsync(IEnumerable<Bytes> keys, CancellationToken cancellationToken) =>
        AdmitAsync(keys.Sum(static key => (long)key.Length + TombstoneBytes), helpsToFreeSpace: false, isDeletion: true, cancellationToken);

    private async Task<IDisposable> AdmitAsync(long bytes, bool helpsToFreeSpace, bool isDeletion, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (settings.ReservePercent == 0 || (bytes < _allowance && time.GetElapsedTime(_readAt) < ReadingAgeMax))
            {
                return Admit(bytes);
            }
        }

        for (var compactions = 0; ; compactions++)
        {
            var (used, reported) = await SizeAsync(cancellationToken).ConfigureAwait(false);
            var quota = reported > 0 ? reported : settings.QuotaBytes;
            var reserve = quota / 100 * settings.ReservePercent;
            lock (_gate)
            {
                var free = quota - reserve - used - _inFlight;
                (_readAt, _allowance) = (time.GetTimestamp(), free / SharesOfFreeSpace);
                (_used, _tombstones) = (used, used < _used ? 0 : _tombstones);
                if (bytes <= free + (helpsToFreeSpace ? reserve / 2 : 0))
                {
                    return Admit(bytes);
                }

                if (isDeletion && (2 * (_tombstones + bytes) <= quota - used - bytes || used >= quota - (reserve / 8)))
                {
                    _tombstones += bytes;
                    return Admit(bytes);
                }
            }

            if (bytes > quota - (reserve / 2) || compactions == CompactionsMax || !await store.TryCompactAsync(cancellationToken).ConfigureAwait(false))
            {
                throw new EtcdException(
                    EtcdError.NoSpace,
                    $"the store uses {used} of {quota} bytes, and {bytes} more would take the space that quota-reserve-percent keeps for leases and "
                    + (isDeletion
                        ? "discovery; deletions take space until a compaction, so compact a remote cluster's history or raise the quota, and delete again"
                        : "discovery; delete events or snapshots, compact a remote cluster's history, or raise the quota"));
            }
        }
    }

    private async Task<(long Used, long Quota)> SizeAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await store.SizeAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (!BackendStore.IsTransient(refusal))
        {
            // A proxy or etcd may refuse the status to a user who can write.
            return default;
        }
    }

    private Admission Admit(long bytes)
    {
        (_allowance, _inFlight) = (_allowance - bytes, _inFlight + bytes);
        return new Admission(this, bytes);
    }

    private sealed class Admission(SpaceGuard guard, long bytes) : IDisposable
    {
        public void Dispose()
        {
            lock (guard._gate)
            {
                guard._inFlight -= bytes;
            }
        }
    }
}
