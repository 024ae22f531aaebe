using System.Runtime.CompilerServices;
using ActorEtcd.Watch;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// Watches.
public abstract partial class Etcd
{
    /// <summary>Streams the changes of a range of keys, by default after the latest revision that this instance knows at the call.</summary>
    /// <returns>Every change exactly once, in revision order, also across restarts of the node and failovers.</returns>
    /// <remarks>
    /// A watch is not linearizable: it may lag behind the cluster, and is silent while the node is partitioned. A slow reader pauses it.
    /// For the same reason it may begin with changes that other instances made shortly before the call.
    /// </remarks>
    /// <exception cref="EtcdException">
    /// Thrown during enumeration. <see cref="EtcdError.Compacted"/>: the next change was compacted, or the store's
    /// revision went back; read the keys and watch again.
    /// <see cref="EtcdError.WatchCanceled"/>: the store could not deliver the next change; do the same.
    /// <see cref="EtcdError.Stopped"/>: the actor system has terminated.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled. With a token, this also takes the place of <see cref="EtcdError.Stopped"/> if the
    /// application's host stops with the actor system.
    /// </exception>
    public IAsyncEnumerable<EtcdEvent> WatchAsync(
        EtcdRange range, EtcdWatchOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= EtcdWatchOptions.Default;

        // The start revision is fixed now rather than at the first enumeration, so writes in between are not missed.
        var from = options.FromRevision > 0 ? options.FromRevision : Backend.KnownRevision is > 0 and var known ? known + 1 : 0;
        var changes = ReadAsync(range, from, options.WithPrevious, CancellationToken.None);
        return UntilHostStopsAsync(changes, cancellationToken);
    }

    /// <summary>Streams the changes in batches of whole revisions.</summary>
    internal IAsyncEnumerable<IEnumerable<EtcdEvent>> WatchRevisionsAsync(EtcdRange range, long from, CancellationToken cancellationToken)
        => DirectStore.WatchAsync(new WatchRange(range.Start, range.End), from, withPrevious: false, cancellationToken).Select(static changes => changes.Select(EventOf));

    private async IAsyncEnumerable<EtcdEvent> ReadAsync(
        EtcdRange range, long from, bool withPrevious, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var changes in DirectStore.WatchAsync(new WatchRange(range.Start, range.End), from, withPrevious, cancellationToken).ConfigureAwait(false))
        {
            foreach (var change in changes)
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return EventOf(change);
            }
        }
    }

    private static EtcdEvent EventOf(WatchEvent change) => new(
        change.IsDelete,
        EtcdEntry.Of(change.Kv),
        change.PrevKv.IsEmpty ? null : EtcdEntry.Of(change.PrevKv));
}
