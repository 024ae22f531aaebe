using System.Collections.Immutable;

namespace ActorEtcd.Store;

// Physical compaction: removes superseded changes from the key index, a bounded number at a time.
internal sealed partial class MvccStore
{
    // Keys with a superseded change or a tombstone, in revision order. Compaction visits only these, so its cost depends on the garbage
    // and not on the size of the store.
    //
    // Invariant: each tombstone is queued, and so is the second change of each key whose first is a put. No compaction
    // removes a later change without these, so the queues need not grow with every put.
    private readonly ChunkedQueue<Garbage> _garbage = new();

    // The puts that a compaction has made the second change of their key. They arrive in no order.
    private readonly PriorityQueue<byte[], long> _revisits = new();

    // A tombstone at the compact revision itself stays until the next compaction, since watchers may begin there.
    private readonly ChunkedQueue<Garbage> _tombstonesAtCompaction = new();
    private long _keptTombstoneBytes;

    // Unpublished compactions that have removed nothing yet.
    private ImmutableArray<(long Previous, long Revision)> _newCompactions = [];

    /// <summary>Whether superseded changes remain to be removed.</summary>
    public bool IsCompacting =>
        (_garbage.TryPeek(out var next) && next.Main <= _compactRevision)
        || (_revisits.TryPeek(out _, out var main) && main <= _compactRevision)
        || (_tombstonesAtCompaction.TryPeek(out next) && next.Main < _compactRevision);

    /// <summary>The number of superseded changes removed since the store was opened.</summary>
    public long CompactedChanges { get; private set; }

    // Kept tombstones count two fifths. Otherwise the largest store, with all its keys deleted at once, would stay
    // under its alarm, and could never take the write that the next compaction needs.
    private long UncountedBytes => _keptTombstoneBytes * 3 / 5;

    /// <summary>
    /// Removes roughly the given number of compacted changes, and returns whether more remain. Published views are unaffected.
    /// </summary>
    public bool CompactSlice(int itemsMax)
    {
        _sizeOfOlder = null;
        _newCompactions = [];
        var items = 0;
        while (items < itemsMax && IsCompacting)
        {
            // An item is dequeued only after success, because a corrupt record may force a retry.
            if (_revisits.TryPeek(out var key, out var main) && main <= _compactRevision)
            {
                // What the cut queues lies above the compact revision, so this item stays the first.
                items += 1 + CutHistory(new Garbage(main, key));
                _revisits.Dequeue();
                continue;
            }

            var queue = _tombstonesAtCompaction.TryPeek(out var tombstone) && tombstone.Main < _compactRevision
                ? _tombstonesAtCompaction
                : _garbage;
            items += 1 + CutHistory(queue.Peek());
            var done = queue.Dequeue();
            _keptTombstoneBytes -= queue == _tombstonesAtCompaction ? MemoryCost.OfNewKey(done.Key.Length) : 0;
        }

        if (_revisits.Count < _revisits.Capacity / 4)
        {
            _revisits.TrimExcess();
        }

        return IsCompacting;
    }

    // Requires that the index has sought the key, and does not have the change yet.
    private void ScheduleCut(long main, byte[] key, bool isTombstone)
    {
        if (isTombstone || _index.Head is { Older: 0, IsTombstone: false })
        {
            _garbage.Enqueue(new Garbage(main, key));
        }
    }

    private void KeepTombstone(Garbage tombstone)
    {
        _tombstonesAtCompaction.Enqueue(tombstone);
        _keptTombstoneBytes += MemoryCost.OfNewKey(tombstone.Key.Length);
    }

    // Returns the number of nodes that had to be built or dropped.
    private int CutHistory(Garbage garbage)
    {
        var key = garbage.Key;
        _index.Seek(key);
        if (_index.Head is not { } head || head.At(_compactRevision) is not { } newest)
        {
            return 0;
        }

        // Validate all lengths first, so that a corrupt record cannot leave the counts half updated.
        for (RevisionNode? change = newest; change is { } node; change = node.Prev)
        {
            var (segment, offset) = node.Place();
            segment.CheckFrameLength(offset);
        }

        var work = newest.Older;
        var account = Quotas.Innermost(key);
        for (var dead = newest.Prev; dead is { } node; dead = node.Prev)
        {
            CountDead(node, account);
        }

        CompactedChanges += work;
        if (newest.IsTombstone && garbage.Main == _compactRevision)
        {
            KeepTombstone(garbage);
        }

        var isKept = !newest.IsTombstone || newest.Main == _compactRevision;
        if (isKept && work == 0)
        {
            return 0;
        }

        var remaining = head.Older - newest.Older;
        if (isKept)
        {
            remaining++;
        }
        else
        {
            CountDead(newest, account);
            CompactedChanges++;
        }

        if (remaining == 0)
        {
            _index.Remove();
        }
        else
        {
            _index.KeepNewest(remaining);
        }

        if (remaining > 1 && _index.Head?.WithOlder(1) is { IsTombstone: false } second)
        {
            _revisits.Enqueue(key, second.Main);
        }

        return work + remaining;
    }

    private void CountDead(RevisionNode node, QuotaAccount? account)
    {
        var (segment, offset) = node.Place();
        var length = segment.UncheckedFrameAt(offset).Length;
        segment.CountDead(length);
        _indexDigest -= IndexDigest.Of(node.Revision, length);
        segment.DeadTombstoneBytes += node.IsTombstone ? length : 0;
        account?.Add(-QuotaUse.OfHistory(length, node.IsTombstone));
    }

    private readonly record struct Garbage(long Main, byte[] Key);
}
