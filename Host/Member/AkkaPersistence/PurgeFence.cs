using ActorEtcd.Client;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// Commits the transactions of one save, deletion or purge, so that none applies after a later purge of its id. The fence of an
/// <see cref="Append"/> would not do: recoveries move it, and must not drop the snapshot that an actor saves as it stops.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="id">The persistence id.</param>
/// <param name="revision">A revision that the store had before the writer stopped.</param>
/// <param name="isWriterAlive">A writer that still runs has started after every purge so far.</param>
internal sealed class PurgeFence(PluginStore store, string id, long revision, Func<bool> isWriterAlive)
{
    /// <summary>A purge marker is deleted only when its group has this many later ones.</summary>
    public const int MarkersKept = 4;

    private readonly EtcdRange _group = EtcdRange.Prefix(store.Keys.PurgeMarkers(id));
    private long _revision = revision;

    public string Id => id;

    /// <summary>Keeps the number of markers independent of the number of purged ids.</summary>
    public static async Task DeleteOldMarkersAsync(PluginStore store, string group, CancellationToken cancellationToken)
    {
        var markers = (await store.GetAsync(EtcdRange.Prefix(group), cancellationToken).ConfigureAwait(false)).Entries;
        foreach (var old in markers.OrderByDescending(static marker => marker.ModRevision).Skip(MarkersKept))
        {
            await store.CommitAsync(store.Transaction().IfUnchanged(old.Key, old.ModRevision).ThenDelete(old.Key), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <param name="transaction">Its else branch may only read.</param>
    /// <param name="cancellationToken">Ends the wait for the store.</param>
    public async Task<EtcdTransactionResult> CommitAsync(EtcdTransaction transaction, CancellationToken cancellationToken)
    {
        while (true)
        {
            var noPurge = new Compare(CompareResult.Less, CompareTarget.Mod, _group.Start, _revision + 1) { RangeEnd = _group.End };
            var result = await store.CommitAsync(transaction.If(noPurge).ElseGet(_group), cancellationToken).ConfigureAwait(false);
            if (result.Succeeded)
            {
                return result;
            }

            var later = Etcd.EntriesOf((RangeResult)result.Responses[^1]).Where(marker => marker.ModRevision > _revision).Select(static marker => marker.Key.ToString()).ToList();
            if (later.Count == 0)
            {
                return result with { Responses = result.Responses[..^1] };
            }

            if ((later.Count >= MarkersKept || later.Contains(store.Keys.PurgeMarker(id))) && !isWriterAlive())
            {
                throw new InvalidOperationException("the request was dropped, because its actor has stopped and its persistence id may have been purged since");
            }

            _revision = result.Revision;
        }
    }
}
