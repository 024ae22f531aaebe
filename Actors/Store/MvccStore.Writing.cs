using System.Collections.Immutable;
using ActorEtcd.Messages;
using Records = System.Collections.Immutable.ImmutableArray<System.ReadOnlyMemory<byte>>.Builder;

namespace ActorEtcd.Store;

// Changes of single keys. The request is already validated, so only a prefix quota refuses a put here, before anything has changed.
internal sealed partial class MvccStore
{
    private const ulong HistoryFactor = 0x9E3779B97F4A7C15;

    /// <summary>Beyond this many changes, a request reports deletes as <see cref="StoreChange.Deleted"/>.</summary>
    private const int SingleChangesMax = 1024;

    /// <summary>
    /// Until <see cref="AppendedBytes"/> pass this, the caller has room for the records in memory. A caller that sets
    /// it must expect <see cref="NoRoomForCopiesException"/>.
    /// </summary>
    internal long? SpillsAbove { get; set; }

    private PutResult ApplyPut(PutRequest request, bool isWholeRequest)
    {
        _index.Seek(request.Key.Span);
        var head = _index.Head;
        var main = _revision + 1;
        var before = default(Generation);
        ReadOnlyMemory<byte> previousRecord = default;
        var previous = default(KeyValue);
        if (head is { IsTombstone: false } alive)
        {
            before = alive.Generation;

            // Reads the previous record only if needed, because that may be a cache miss or a disk read.
            if (before.HasLease || request.PrevKv || request.IgnoreValue)
            {
                previousRecord = alive.Record();
                previous = KeyValue.Parse(previousRecord.Span);
            }
        }

        var value = request.IgnoreValue ? previous.Value : request.Value.Span;
        CountForQuotas(request.Key.Span, QuotaUse.OfPut(request.Key.Length, value.Length), mayRefuse: isWholeRequest);
        var lease = request.IgnoreLease ? previous.Lease : request.Lease;
        var generation = before.Next(main, hasLease: !lease.IsNone);
        var (create, version, _) = generation;
        var size = KeyValueEncoding.Size(request.Key.Length, create, main, version, value.Length, lease);
        var segment = SegmentFor(RecordFrame.HeaderSize + size, isCopy: request.IgnoreValue);
        var frame = segment.Reserve(RecordFrame.HeaderSize + size);
        KeyValueEncoding.Write(
            frame[RecordFrame.HeaderSize..], request.Key.Span, create, main, version, value, lease);
        var key = head is null ? request.Key.ToArray() : _index.Key;
        var (revision, record) = AppendFrame(segment, frame, key, tombstone: false, generation);
        _changes.Add(new StoreChange(revision, key, record, previous.Lease, lease, IsTombstone: false));
        var hasPrevKv = request.PrevKv && before.Version > 0;
        return new PutResult(main, hasPrevKv ? previousRecord : default(ReadOnlyMemory<byte>?));
    }

    private DeleteRangeResult ApplyDeleteRange(DeleteRangeRequest request)
    {
        var prevKvs = request.PrevKv && !OmitsRecords
            ? ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>(initialCapacity: 1)
            : null;
        var deleted = 0L;
        if (request.RangeEnd.IsEmpty)
        {
            deleted = ApplyDelete(request.Key, prevKvs) ? 1 : 0;
        }
        else
        {
            var range = new KeyBounds(request.Key, request.RangeEnd);
            var count = _index.Tree.CountLive(range);
            var deleter = new Deleter(this, prevKvs, PrepareDelete(count, prevKvs));
            _index.Tree.Visit(range, ref deleter, skipsDeleted: true);
            deleted = count;
        }

        return new DeleteRangeResult(VisibleRevision, deleted, prevKvs?.DrainToImmutable() ?? []);
    }

    private DeletedKeys? PrepareDelete(int keys, Records? prevKvs = null) => HeapLimit.WithLargeArrays(
        (keys, prevKvs, areMany: _sub + keys > SingleChangesMax),
        static delete =>
        {
            delete.prevKvs?.Capacity = delete.keys;
            return delete.areMany ? new DeletedKeys(delete.keys) : null;
        });

    private bool ApplyDelete(Bytes key, Records? prevKvs, DeletedKeys? many = null)
    {
        _index.Seek(key.Span);
        if (_index.Head is not { IsTombstone: false } head)
        {
            return false;
        }

        var previousLease = LeaseId.None;
        if (prevKvs is not null || head.Generation.HasLease)
        {
            var previousRecord = head.Record();
            prevKvs?.Add(previousRecord);
            previousLease = KeyValue.Parse(previousRecord.Span).Lease;
        }

        var size = KeyValueEncoding.Size(key.Length, 0, 0, 0, 0, LeaseId.None);
        CountForQuotas(key.Span, QuotaUse.OfTombstone(size));
        var segment = SegmentFor(RecordFrame.HeaderSize + size);
        var frame = segment.Reserve(RecordFrame.HeaderSize + size);
        KeyValueEncoding.Write(frame[RecordFrame.HeaderSize..], key.Span, 0, 0, 0, default, LeaseId.None);
        var ownKey = _index.Key;
        var (revision, record) = AppendFrame(segment, frame, ownKey, tombstone: true, default);
        if (many is null)
        {
            _changes.Add(new StoreChange(revision, ownKey, record, previousLease, LeaseId.None, IsTombstone: true));
        }
        else if (many.Keys.Count == 0)
        {
            _changes.Add(new StoreChange { Revision = revision, IsTombstone = true, Deleted = many });
        }

        many?.Add(ownKey, previousLease);
        return true;
    }

    // Requires that the index has sought the key and that the frame holds the payload.
    private (Revision Revision, ReadOnlyMemory<byte> Record) AppendFrame(
        Segment segment, Span<byte> frame, byte[] key, bool tombstone, Generation generation)
    {
        var main = _revision + 1;
        if (_sub == 0)
        {
            _before = (_historyHash, WrittenSum, _indexDigest, segment.MaxRevision, _segments.Length);
        }

        var crc = RecordFrame.Complete(frame, main, _sub, tombstone);
        _historyHash = NextHistoryHash(_historyHash, crc);
        WrittenSum += NextHistoryHash((ulong)main, crc);
        PutBytes += tombstone ? 0 : frame.Length;
        var offset = segment.Commit(frame.Length, main);
        segment.CountLive(frame.Length);
        var revision = new Revision(main, _sub++);
        _indexDigest += IndexDigest.Of(revision, frame.Length);
        var change = new RevisionEntry(revision, tombstone, generation, SegmentTable.PlaceOf(segment, offset));
        ScheduleCut(main, key, tombstone);
        if (_index.Head is null)
        {
            _index.Insert(key, change);
        }
        else
        {
            _index.Push(change);
        }

        return (revision, segment.RecordAt(offset));
    }

    /// <summary>
    /// Undoes the current request's changes in reverse order. Their garbage queue entries stay: they are only hints, and the request is
    /// retried.
    /// </summary>
    private void TakeBack()
    {
        _quotaChanges.Clear();
        if (_sub == 0)
        {
            return;
        }

        for (; _sub > 0; _sub--)
        {
            var revision = new Revision(_revision + 1, _sub - 1);
            _index.Seek(RemoveLastChange().Span);
            var isNewest = _index.Head is { } head && head.Revision == revision;
            Invariant.Check(isNewest, $"change {revision} is not the newest of its key");
            var (segment, offset) = _index.Head!.Value.Place();
            if (segment == _segments[_before.Segments - 1])
            {
                segment.CountDead(segment.UncheckedFrameAt(offset).Length);
                segment.TakeBack(offset, _before.MaxRevision);
            }

            _index.Pop();
        }

        // The later segments hold only this request. They may be on disk, where they cannot be shortened.
        foreach (var segment in _segments[_before.Segments..])
        {
            _storage.Drop(segment);
        }

        TakeSegments(_segments[.._before.Segments]);
        (_historyHash, WrittenSum, _indexDigest, _, _) = _before;
    }

    private Bytes RemoveLastChange()
    {
        var (key, many) = (_changes[^1].Key, _changes[^1].Deleted?.Keys);
        if (many is not null)
        {
            key = many[^1];
            many.RemoveAt(many.Count - 1);
        }

        if (many is null or [])
        {
            _changes.RemoveAt(_changes.Count - 1);
        }

        return key;
    }

    internal static ulong NextHistoryHash(ulong hash, uint crc)
    {
        var mixed = (hash ^ crc) * HistoryFactor;
        return mixed ^ (mixed >> 29);
    }

    private Segment SegmentFor(int frameLength, bool isCopy = false)
    {
        AppendedBytes += frameLength;
        if (!_segments.IsEmpty && !_segments[^1].IsSealed)
        {
            var active = _segments[^1];
            if (active.Remaining >= frameLength)
            {
                return active;
            }

            active.Seal();
        }

        if (!TryMakeRoom() && isCopy && SpillsAbove is not null)
        {
            throw new NoRoomForCopiesException();
        }

        var next = _storage.Create(Math.Max(_settings.SegmentCapacity, Segment.HeaderSize + frameLength));
        TakeSegments(_segments.Add(next));
        return next;
    }

    // A segment stays in memory until a checkpoint, which the log's growth triggers. But a short entry can delete
    // every key, and its tombstones would then be a second copy of them all. It can also write many values again.
    private bool TryMakeRoom()
    {
        // TakeBack may yet shorten the segment in which the request began.
        var begun = _sub > 0 ? _segments[_before.Segments - 1] : null;
        return AppendedBytes <= SpillsAbove
            || _storage.TrySpill(_segments.Where(segment => segment.IsSealed && segment != begun));
    }

    private void TakeSegments(ImmutableArray<Segment> segments)
    {
        _segments = segments;
        _sizeOfOlder = null;
        _index.Segments = new SegmentTable(segments, _rewrite?.Output);
    }

    // A tombstone moves no key in the tree, so the visit can go on, whether its nodes are changed in place or copied.
    private readonly struct Deleter(MvccStore store, Records? prevKvs, DeletedKeys? many) : IKeyVisitor
    {
        public bool Visit(Bytes key, RevisionNode head)
        {
            if (!head.IsTombstone)
            {
                store.ApplyDelete(key, prevKvs, many);
            }

            return true;
        }
    }
}
