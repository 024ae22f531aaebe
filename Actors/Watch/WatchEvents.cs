using System.Collections.Immutable;
using ActorEtcd.Store;

namespace ActorEtcd.Watch;

/// <summary>Builds watch events from the store's changes and records.</summary>
internal static class WatchEvents
{
    /// <summary>The changes of a batch, with one for each key of a large delete.</summary>
    public static IEnumerable<StoreChange> ByKey(ImmutableArray<StoreChange> changes)
    {
        foreach (var change in changes)
        {
            for (var at = 0; at < (change.Deleted?.Keys.Count ?? 1); at++)
            {
                yield return change.Deleted is { } many ? change with { Key = many.Keys[at] } : change;
            }
        }
    }

    /// <summary>Builds the event of a change, without its previous key-value.</summary>
    public static WatchEvent Of(StoreChange change) => new(
        change.Revision.Main,
        change.IsTombstone,
        change.Key,
        change.IsTombstone ? DeletionRecord.Of(change.Key.Memory, change.Revision.Main) : change.Record,
        PrevKv: default);

    /// <summary>Builds the event of a stored record, without its previous key-value.</summary>
    public static WatchEvent OfRecord(StoreRecord record)
    {
        var revision = record.Revision.Main;
        var key = KeyValueEncoding.KeyOf(record.Record, record.Key.Length);
        var kv = record.IsTombstone ? DeletionRecord.Of(key, revision) : record.Record;
        return new WatchEvent(revision, record.IsTombstone, key.ToArray(), kv, PrevKv: default);
    }

    /// <summary>
    /// Adds the previous key-value. As in etcd, a put that creates a key has none, even if the same revision deleted
    /// the key first.
    /// </summary>
    /// <param name="view">Either it was published with the event, or it is compacted below the event.</param>
    /// <exception cref="SegmentCorruptedException">The previous record is corrupt.</exception>
    public static WatchEvent WithPrevKv(StoreView view, WatchEvent happened)
        => happened.IsDelete || KeyValue.Parse(happened.Kv.Span).CreateRevision != happened.Revision
            ? happened with { PrevKv = view.RecordBefore(happened.Key, happened.Revision) }
            : happened;
}
