using ActorEtcd.Host.Api;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// Compaction, status and snapshots. With auth enabled, a remote client needs the role root to compact and to save.
public abstract partial class Etcd
{
    /// <summary>Discards the history before a revision, on all members. It is safe to repeat.</summary>
    /// <remarks>Reads and watches of earlier revisions then fail with <see cref="EtcdError.Compacted"/>.</remarks>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.FutureRev"/>: the store has not reached the revision. Otherwise as for a put.
    /// </exception>
    public Task CompactAsync(long revision, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(revision);
        return DirectStore.MaintainAsync("compact", isRead: false, OnceAsync, cancellationToken);

        async Task<bool> OnceAsync()
        {
            try
            {
                await Backend.CompactAsync(revision, cancellationToken).ConfigureAwait(false);
                return true;
            }
            catch (EtcdException refusal) when (refusal.Error == EtcdError.Compacted)
            {
                return false;
            }
            catch (EtcdException refusal) when (refusal.Error == EtcdError.FutureRev)
            {
                throw refusal.About($"the store has not reached revision {revision}");
            }
        }
    }

    /// <summary>Asks one member for its leader, revision, size and quota.</summary>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public Task<EtcdStatus> StatusAsync(CancellationToken cancellationToken = default) => DirectStore.MaintainAsync(
        "status", isRead: true, () => Backend.StatusAsync(cancellationToken), cancellationToken);

    /// <summary>Saves the store with every acknowledged write to a file, like <c>etcdctl snapshot save</c>.</summary>
    /// <param name="path">
    /// Replaced only once the new file is complete, verified and durable. Only its owner can read it.
    /// </param>
    /// <returns>The size of the file in bytes.</returns>
    /// <exception cref="EtcdException">No quorum responded in time, or the transfer broke off.</exception>
    /// <exception cref="IOException">The file could not be written.</exception>
    public Task<long> SaveSnapshotAsync(string path, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return DirectStore.MaintainAsync(
            "snapshot",
            isRead: true,
            () => SavedSnapshot.SaveAsync(path, write => Backend.SnapshotAsync(write, cancellationToken)),
            cancellationToken);
    }
}
