using System.Runtime.CompilerServices;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Messages;
using ActorEtcd.Watch;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// List-then-watch, and the members of IEtcd whose signatures differ from the class's.
public abstract partial class Etcd : IEtcd
{
    /// <summary>Lists a range of keys and then streams its changes, through outages and compactions.</summary>
    /// <returns>
    /// A listing, read in pages at one revision, and then one update for each revision that changes the range. If the next change was
    /// compacted or could not be delivered, or the store's revision went back, a new listing takes the place of the
    /// missed changes.
    /// </returns>
    /// <remarks>The listing is linearizable. The changes may lag behind the cluster, as with <see cref="WatchAsync"/>.</remarks>
    /// <exception cref="EtcdException">
    /// Thrown during enumeration. <see cref="EtcdError.Stopped"/>: the actor system has terminated. Otherwise the request was rejected,
    /// for example with <see cref="EtcdError.PermissionDenied"/>.
    /// </exception>
    /// <exception cref="OperationCanceledException">As for <see cref="WatchAsync"/>.</exception>
    public IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(
        EtcdRange range, CancellationToken cancellationToken = default)
        => UntilHostStopsAsync(UpdatesAsync(range, CancellationToken.None), cancellationToken);

    private async IAsyncEnumerable<EtcdUpdate> UpdatesAsync(
        EtcdRange range, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var watched = new WatchRange(range.Start, range.End);
        while (true)
        {
            var rolledBack = (Backend as RemoteBackend)?.RolledBack ?? CancellationToken.None;
            var listing = await new PagedListing(this, range, _terminated.Token).ReadAsync(cancellationToken).ConfigureAwait(false);
            yield return listing;
            var batches = DirectStore.WatchAsync(watched, listing.Revision + 1, withPrevious: false, cancellationToken)
                .GetAsyncEnumerator(cancellationToken);
            await using (batches.ConfigureAwait(false))
            {
                while (!rolledBack.IsCancellationRequested
                    && await MoveUnlessMissedAsync(batches, watched, cancellationToken).ConfigureAwait(false))
                {
                    // A batch holds whole revisions.
                    foreach (var revision in batches.Current.Select(EventOf).GroupBy(static change => change.Revision))
                    {
                        cancellationToken.ThrowIfCancellationRequested();
                        yield return new EtcdUpdate(revision.Key, IsListing: false, [.. revision]);
                    }
                }
            }
        }
    }

    Task<EtcdTransactionResult> IEtcd.CommitAsync(TxnRequest request, CancellationToken cancellationToken) => CommitAsync(request, cancellationToken);

    async Task<IEtcdKeptLease> IEtcd.GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellationToken)
        => await GrantLeaseAsync(timeToLive, cancellationToken).ConfigureAwait(false);

    async Task<IEtcdHeldKey> IEtcd.LockAsync(Bytes name, TimeSpan? timeToLive, CancellationToken cancellationToken)
        => await LockAsync(name, timeToLive, cancellationToken).ConfigureAwait(false);

    async Task<IEtcdHeldKey?> IEtcd.TryLockAsync(Bytes name, TimeSpan? timeToLive, CancellationToken cancellationToken)
        => await TryLockAsync(name, timeToLive, cancellationToken).ConfigureAwait(false);

    async Task<IEtcdHeldKey> IEtcd.CampaignAsync(Bytes name, Bytes value, TimeSpan? timeToLive, CancellationToken cancellationToken)
        => await CampaignAsync(name, value, timeToLive, cancellationToken).ConfigureAwait(false);

    private static async ValueTask<bool> MoveUnlessMissedAsync<T>(
        IAsyncEnumerator<T> watch, WatchRange range, CancellationToken cancellationToken)
    {
        try
        {
            return await watch.MoveNextAsync().ConfigureAwait(false);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.Compacted)
        {
            return false;
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.WatchCanceled && !range.IsEmpty)
        {
            // Unlike a compaction, the cause may last.
            await TimeProvider.System.DelayAsync(Delays.Retry, cancellationToken).ConfigureAwait(false);
            return false;
        }
    }
}
