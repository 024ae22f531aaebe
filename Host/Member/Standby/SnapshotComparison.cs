using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Compares a store with a later snapshot of its source, record by record, and derives the records that bring it up to date. The two may be
/// compacted at different revisions, and the source's compaction may be unfinished.
/// </summary>
internal sealed class SnapshotComparison
{
    private readonly StoreView _view;
    private readonly long _sourceCompacted;

    /// <summary>Live keys whose records the source has compacted. It may have compacted their tombstones too.</summary>
    private readonly HashSet<Bytes> _superseded = [];

    /// <summary>Puts that only the source has. That is in order if the store has compacted them, so a later change must follow.</summary>
    private readonly Dictionary<Bytes, long> _unexplained = [];

    /// <summary>Keys of which the source has an older put than the store. A compaction removes old records first, so it must have the later ones.</summary>
    private readonly HashSet<Bytes> _outdated = [];

    /// <summary>The superseded keys that the source has no later record of either, with their create revisions.</summary>
    private readonly Dictionary<Bytes, long> _vanished = [];

    /// <param name="records">The snapshot's records, in order. They are read once, to the end or to the first difference.</param>
    /// <param name="compactRevision">The snapshot's compact revision.</param>
    public SnapshotComparison(StoreView view, IEnumerable<StoreRecord> records, long compactRevision, CancellationToken cancellationToken)
    {
        _view = view;
        _sourceCompacted = compactRevision;
        DifferentRevision = Compare(records, cancellationToken);
    }

    /// <summary>A revision that proves that the snapshot does not continue the store's history; null if there is none.</summary>
    public long? DifferentRevision { get; }

    /// <summary>False if the source has compacted beyond the store, so that a missing key may have been deleted since.</summary>
    public bool IsConclusive => _sourceCompacted <= _view.Revision;

    /// <summary>The newest revision of a put that both sides have. Up to there, they have the same history.</summary>
    public long CommonRevision { get; private set; } = StoreManifest.Empty.Revision;

    /// <summary>The keys that the source lacks and may never have had: it has either deleted them, or was restored to before their creation.</summary>
    public int UnprovenDeletes => _vanished.Values.Count(created => created > CommonRevision);

    /// <summary>The snapshot's newer records, with a tombstone for each key that the source has superseded in the compacted part.</summary>
    public IEnumerable<SourceRecord> NewerOf(IEnumerable<StoreRecord> records)
    {
        // The tombstones go to the end of the next revision. That one is compacted afterwards, unless it is the compact revision itself, and
        // then the keys were indeed deleted in it.
        var next = new Revision(_view.Revision + 1, 0);
        HashSet<Bytes> deleted = [.. _superseded];
        foreach (var record in records.Where(record => record.Revision.Main > _view.Revision))
        {
            if (record.Revision.Main == next.Main)
            {
                deleted.Remove(record.Key.ToArray());
                next = next with { Sub = record.Revision.Sub + 1 };
            }
            else if (deleted.Count > 0)
            {
                foreach (var tombstone in Tombstones(deleted, next))
                {
                    yield return tombstone;
                }

                deleted.Clear();
            }

            yield return new SourceRecord(record.Revision, record.IsTombstone, record.Record.ToArray());
        }

        foreach (var tombstone in Tombstones(deleted, next))
        {
            yield return tombstone;
        }
    }

    private static IEnumerable<SourceRecord> Tombstones(HashSet<Bytes> keys, Revision first) => keys.Order().Select(
        (key, at) => new SourceRecord(first with { Sub = first.Sub + at }, IsTombstone: true, KeyValueEncoding.EncodeDeletion(key.Span, modRevision: 0)));

    private long? Compare(IEnumerable<StoreRecord> records, CancellationToken cancellationToken)
    {
        using var own = _view.Records().Where(record => !IsCompactedTombstone(record)).GetEnumerator();
        var hasOwn = own.MoveNext();
        foreach (var theirs in records)
        {
            cancellationToken.ThrowIfCancellationRequested();
            for (; hasOwn && own.Current.Revision < theirs.Revision; hasOwn = own.MoveNext())
            {
                if (!MayLack(own.Current))
                {
                    return own.Current.Revision.Main;
                }
            }

            var isShared = hasOwn && own.Current.Revision == theirs.Revision && !IsCompactedTombstone(theirs);
            if (!Fits(theirs, isShared ? own.Current : null))
            {
                return theirs.Revision.Main;
            }

            hasOwn = isShared ? own.MoveNext() : hasOwn;
        }

        for (; hasOwn; hasOwn = own.MoveNext())
        {
            if (!MayLack(own.Current))
            {
                return own.Current.Revision.Main;
            }
        }

        return _unexplained.Count > 0 ? _unexplained.Values.Min() : null;
    }

    // Versions of etcd differ in whether they keep a tombstone at the compact revision.
    private bool IsCompactedTombstone(StoreRecord record) => record.IsTombstone && record.Revision.Main <= _view.CompactRevision;

    private bool MayLack(StoreRecord own)
    {
        Bytes key = own.Key.ToArray();
        if (own.Revision.Main > _sourceCompacted || _outdated.Contains(key))
        {
            return false;
        }

        if (!IsLive(own))
        {
            return true;
        }

        _superseded.Add(key);
        _vanished[key] = KeyValue.Parse(own.Record.Span).CreateRevision;
        return !IsConclusive;
    }

    private bool IsLive(StoreRecord record)
        => !record.IsTombstone && _view.TryGet(record.Key.ToArray(), revision: 0, out var newest) && newest.Span.SequenceEqual(record.Record.Span);

    private bool Fits(StoreRecord theirs, StoreRecord? own)
    {
        var main = theirs.Revision.Main;
        if (main > _view.Revision)
        {
            if (_vanished.Count > 0)
            {
                _vanished.Remove(theirs.Key.ToArray());
            }

            return theirs.IsTombstone || Continues(theirs);
        }

        if (main <= _sourceCompacted && !theirs.IsTombstone && !IsLive(theirs))
        {
            _outdated.Add(theirs.Key.ToArray());
        }

        if (main <= _view.CompactRevision && _unexplained.Count > 0)
        {
            _unexplained.Remove(theirs.Key.ToArray());
        }

        if (own is { } same)
        {
            CommonRevision = same.IsTombstone ? CommonRevision : main;
            return same.IsTombstone == theirs.IsTombstone
                && (same.IsTombstone ? same.Key.SequenceEqual(theirs.Key) : same.Record.Span.SequenceEqual(theirs.Record.Span));
        }

        if (!theirs.IsTombstone)
        {
            _unexplained[theirs.Key.ToArray()] = main;
        }

        return main <= _view.CompactRevision;
    }

    // A key that was created before the store's revision and changed after it must be in the store.
    private bool Continues(StoreRecord newer)
    {
        var kv = KeyValue.Parse(newer.Record.Span);
        if (kv.CreateRevision > _view.Revision)
        {
            return true;
        }

        var before = _view.TryGet(kv.Key.ToArray(), revision: 0, out var record) ? Generation.Of(KeyValue.Parse(record.Span)) : default;
        return before.Created == kv.CreateRevision && before.Version < kv.Version;
    }
}
