namespace ActorEtcd.Store;

// Recovery: reads the segments of a manifest in order and rebuilds the key index, skipping compacted records.
internal sealed partial class MvccStore
{
    /// <summary>
    /// The store that the manifest describes. Throws <see cref="SegmentCorruptedException"/>. Nothing is deleted from
    /// the storage; see <see cref="ISegmentStorage.DeleteOrphans"/> and <see cref="ISegmentStorage.Retain"/>.
    /// </summary>
    public static MvccStore Recover(
        ISegmentStorage storage,
        ILeaseSet leases,
        StoreSettings settings,
        StoreManifest manifest,
        long appliedIndex,
        long appliedTerm)
    {
        var store = new MvccStore(storage, leases, settings, manifest);
        for (var position = 0; position < manifest.Segments.Length; position++)
        {
            var info = manifest.Segments[position];
            var isLast = position == manifest.Segments.Length - 1;
            var isStaged = position >= manifest.Segments.Length - manifest.StagedSegments;
            store.Load(info, capacity: isLast && !info.IsSealed ? settings.SegmentCapacity : info.Length, isStaged);
        }

        // The scan touched every page. Release them; readers fault in what they need.
        foreach (var segment in store._segments.Concat(store._staged).Where(segment => segment.IsSealed))
        {
            segment.ReleasePages();
        }

        store.Publish(appliedIndex, appliedTerm);
        return store;
    }

    /// <summary>Reports each live key that has a lease, in the index's own memory.</summary>
    public void VisitLeasedKeys(Action<LeaseId, Bytes> found)
    {
        var visitor = new LeasedKeyVisitor(found);
        _index.Tree.Visit(KeyBounds.All, ref visitor, skipsDeleted: true);
    }

    private void Load(SegmentInfo info, int capacity, bool isStaged)
    {
        var segment = _storage.Open(info, capacity);
        segment.ResetCounts();
        if (isStaged)
        {
            _staged.Add(segment);
        }
        else
        {
            TakeSegments(_segments.Add(segment));
        }

        var offset = Segment.HeaderSize;
        while (offset < info.Length)
        {
            var frame = segment.UncheckedFrameAt(offset);
            CheckOrder(segment, frame, offset, isStaged);
            segment.Note(offset, frame.Length, frame.Main);
            segment.CountLive(frame.Length);
            if (!isStaged)
            {
                LoadChange(segment, offset, frame);
            }

            offset += frame.Length;
        }

        if (info.IsSealed || capacity <= info.Length)
        {
            segment.Seal();
        }
    }

    private void CheckOrder(Segment segment, RecordFrame frame, int offset, bool isStaged)
    {
        if (frame.PayloadLength <= 0 || frame.Length > segment.Length - offset || (frame.Main > _revision) != isStaged)
        {
            throw new SegmentCorruptedException(
                $"{segment.Id}",
                offset,
                $"invalid record of {frame.PayloadLength} bytes at revision {frame.Main}; the store is at revision {_revision}");
        }
    }

    private void LoadChange(Segment segment, int offset, RecordFrame frame)
    {
        var kv = KeyValue.Parse(frame.Payload);
        _index.Seek(kv.Key);
        var head = _index.Head;
        var isCompacted = frame.Main <= _compactRevision;
        if (isCompacted && head is { } superseded)
        {
            CountDead(superseded);
        }

        if (frame.IsTombstone && frame.Main < _compactRevision)
        {
            segment.CountDead(frame.Length);
            segment.DeadTombstoneBytes += frame.Length;
            if (head is not null)
            {
                _index.Remove();
            }

            return;
        }

        var place = SegmentTable.PlaceOf(segment, offset);
        var change = new RevisionEntry(frame.Revision, frame.IsTombstone, Generation.Of(kv), place);
        var key = head is null ? kv.Key.ToArray() : _index.Key;
        NoteGarbage(frame, key);
        if (head is null)
        {
            _index.Insert(key, change);
            return;
        }

        _index.Push(change);
        if (isCompacted)
        {
            _index.KeepNewest(1);
        }
    }

    private void NoteGarbage(RecordFrame frame, byte[] key)
    {
        if (frame.Main > _compactRevision)
        {
            ScheduleCut(frame.Main, key, frame.IsTombstone);
        }
        else if (frame.IsTombstone)
        {
            KeepTombstone(new Garbage(frame.Main, key));
        }
    }

    private readonly struct LeasedKeyVisitor(Action<LeaseId, Bytes> found) : IKeyVisitor
    {
        public bool Visit(Bytes key, RevisionNode head)
        {
            if (StateOf(head).Lease is { IsNone: false } lease)
            {
                found(lease, key);
            }

            return true;
        }
    }
}
