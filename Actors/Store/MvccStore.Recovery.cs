using ActorEtcd.Messages;

namespace ActorEtcd.Store;

// Recovery: reads the segments of a manifest in order and rebuilds the key index, skipping compacted records.
// It reads no page of a segment that has a summary.
internal sealed partial class MvccStore
{
    /// <summary>
    /// The store that the manifest describes. Throws <see cref="SegmentCorruptedException"/>. Nothing is deleted from
    /// the storage; see <see cref="ISegmentStorage.DeleteOrphans"/> and <see cref="ISegmentStorage.Retain"/>.
    /// With <paramref name="purged"/>, corrupt segments are purged where possible, and each is reported.
    /// </summary>
    public static MvccStore Recover(
        ISegmentStorage storage,
        ILeaseSet leases,
        StoreSettings settings,
        StoreManifest manifest,
        long appliedIndex,
        long appliedTerm,
        Action<SegmentCorruptedException>? purged = null)
    {
        storage.SkipIdsOf(manifest);
        var store = new MvccStore(storage, leases, settings, manifest);
        var loading = new Loading { MayPurge = purged is not null && manifest.IndexDigest != 0 };
        try
        {
            store.LoadAll(manifest, loading);
        }
        catch (SegmentCorruptedException)
        {
            loading.Copies.ForEach(made => storage.Discard(made.Copy));
            throw;
        }

        foreach (var (id, _, corruption) in loading.Copies)
        {
            storage.DropUnopened(id);
            store.Purged++;
            purged?.Invoke(corruption);
        }

        // A scan touches every page. Release them; readers fault in what they need.
        foreach (var segment in store._segments.Concat(store._staged).Where(segment => segment.IsSealed))
        {
            segment.ReleasePages();
        }

        store.Publish(appliedIndex, appliedTerm);
        return store;
    }

    /// <summary>
    /// Completes a store that has just been opened: counts the use of its quotas, and reports each live key that has a
    /// lease, in the index's own memory.
    /// </summary>
    public void RestoreQuotasAndLeases(IEnumerable<PrefixQuota> quotas, Action<LeaseId, Bytes>? attach)
    {
        Quotas = QuotaTable.Empty.Successor(quotas, new KeyIndex().Tree);
        if (Quotas.IsEmpty && attach is null)
        {
            return;
        }

        byte[] buffer = [];
        HashSet<Segment> unsummarized = [];
        foreach (var segment in _segments)
        {
            var summary = segment.ReadSummary(ref buffer);
            if (summary.IsEmpty)
            {
                unsummarized.Add(segment);
            }

            while (!summary.IsEmpty)
            {
                var record = RecordSummary.Read(ref summary);
                RestoreUse(record, record.Lease.IsNone ? null : attach);
            }
        }

        // These hold many short records. One walk of the index costs far less than a search for each of them.
        var restorer = new UseRestorer(unsummarized, Quotas, attach);
        _index.Tree.Visit(KeyBounds.All, ref restorer);
        foreach (var segment in unsummarized)
        {
            segment.ReleasePages();
        }
    }

    private void RestoreUse(in RecordSummary record, Action<LeaseId, Bytes>? attach)
    {
        var account = Quotas.Innermost(record.Key);
        if (account is null && attach is null)
        {
            return;
        }

        _index.Seek(record.Key);
        if (_index.Head is { IsTombstone: false } head && head.Revision == record.Revision)
        {
            account?.Add(QuotaUse.OfPut(record.Key.Length, record.ValueLength));
            attach?.Invoke(record.Lease, _index.Key);
        }
        else if (account is not null && _index.Head?.Find(record.Main, record.Sub) is not null)
        {
            account.Add(QuotaUse.OfHistory(record.Length, record.IsTombstone));
        }
    }

    private void LoadAll(StoreManifest manifest, Loading loading)
    {
        for (var position = 0; position < manifest.Segments.Length; position++)
        {
            var info = manifest.Segments[position];
            var isLast = position == manifest.Segments.Length - 1;
            var isStaged = position >= manifest.Segments.Length - manifest.StagedSegments;
            var capacity = isLast && !info.IsSealed ? _settings.SegmentCapacity : info.Length;
            Load(info, capacity, isStaged, loading);
            _settings.ReportProgress("loaded", position + 1, manifest.Segments.Length);
        }

        if (loading.Copies is [var first, ..] && _indexDigest != manifest.IndexDigest)
        {
            throw first.Corruption;
        }
    }

    private void Load(SegmentInfo info, int capacity, bool isStaged, Loading loading)
    {
        Segment segment;
        ReadOnlySpan<byte> summary = [];
        try
        {
            segment = _storage.Open(info, capacity);
            summary = segment.ReadSummary(ref loading.Buffer);
        }
        catch (SegmentCorruptedException corruption) when (loading.MayPurge && !isStaged)
        {
            if (CopyIntact(info) is not { } copy)
            {
                throw;
            }

            segment = copy;
            loading.Copies.Add((info.Id, segment, corruption));
            if (segment.Records == 0)
            {
                _storage.Discard(segment);
                return;
            }
        }

        segment.ResetCounts();
        if (isStaged)
        {
            _staged.Add(segment);
        }
        else
        {
            TakeSegments(_segments.Add(segment));
        }

        var ends = loading.Ends[segment] = new List<int>(info.MinRevision <= _compactRevision ? info.Records : 0);
        var reader = new SegmentReader(segment, summary, isVerified: true);
        while (reader.TryRead(out var record))
        {
            CheckOrder(segment, record.Main, reader.Offset, isStaged);
            segment.Note(reader.Offset, record.Length, record.Main);
            segment.CountLive(record.Length);
            if (record.Main <= _compactRevision)
            {
                ends.Add(reader.Offset + record.Length);
            }

            if (!isStaged)
            {
                LoadChange(segment, reader.Offset, record, loading);
            }
        }

        if (info.IsSealed || capacity <= info.Length)
        {
            segment.Seal();
        }
    }

    private void CheckOrder(Segment segment, long main, int offset, bool isStaged)
    {
        if ((main > _revision) != isStaged)
        {
            throw new SegmentCorruptedException(
                $"{segment.Id}",
                offset,
                $"invalid record at revision {main}; the store is at revision {_revision}");
        }
    }

    private void LoadChange(Segment segment, int offset, in RecordSummary record, Loading loading)
    {
        _index.Seek(record.Key);
        var head = _index.Head;
        var isCompacted = record.Main <= _compactRevision;
        if (isCompacted && head is { } superseded)
        {
            _indexDigest -= IndexDigest.Of(superseded.Revision, loading.CountDead(superseded));
        }

        if (record.IsTombstone && record.Main < _compactRevision)
        {
            segment.CountDead(record.Length);
            segment.DeadTombstoneBytes += record.Length;
            if (head is not null)
            {
                _index.Remove();
            }

            return;
        }

        _indexDigest += IndexDigest.Of(record.Revision, record.Length);
        var place = SegmentTable.PlaceOf(segment, offset);
        var change = new RevisionEntry(record.Revision, record.IsTombstone, record.Generation, place);
        var key = head is null ? record.Key.ToArray() : _index.Key;
        NoteGarbage(record, key);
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

    private void NoteGarbage(in RecordSummary record, byte[] key)
    {
        if (record.Main > _compactRevision)
        {
            ScheduleCut(record.Main, key, record.IsTombstone);
        }
        else if (record.IsTombstone)
        {
            KeepTombstone(new Garbage(record.Main, key));
        }
    }

    private readonly struct UseRestorer(HashSet<Segment> segments, QuotaTable quotas, Action<LeaseId, Bytes>? attach)
        : IKeyVisitor
    {
        public bool Visit(Bytes key, RevisionNode head)
        {
            var account = quotas.Innermost(key.Span);
            var needsRecord = !head.IsTombstone && (account is not null || head.Generation.HasLease);
            if (needsRecord && segments.Contains(head.Place().Segment))
            {
                var kv = KeyValue.Parse(head.Record().Span);
                account?.Add(QuotaUse.OfPut(key.Length, kv.Value.Length));
                if (!kv.Lease.IsNone)
                {
                    attach?.Invoke(kv.Lease, key);
                }
            }

            var older = head.IsTombstone ? head : head.Prev;
            for (; account is not null && older is { } node; older = node.Prev)
            {
                var (segment, offset) = node.Place();
                if (segments.Contains(segment))
                {
                    segment.CheckFrameLength(offset);
                    account.Add(QuotaUse.OfHistory(segment.UncheckedFrameAt(offset).Length, node.IsTombstone));
                }
            }

            return true;
        }
    }

    private sealed class Loading
    {
        public byte[] Buffer = [];

        public bool MayPurge { get; init; }

        /// <summary>The intact records of each corrupt segment.</summary>
        public List<(long Id, Segment Copy, SegmentCorruptedException Corruption)> Copies { get; } = [];

        /// <summary>Where each record up to the compact revision ends, because the index has no lengths.</summary>
        public Dictionary<Segment, List<int>> Ends { get; } = [];

        /// <summary>Returns the length of the frame.</summary>
        public int CountDead(RevisionNode node)
        {
            var (segment, offset) = node.Place();
            var ends = Ends[segment];
            var length = ends[offset == Segment.HeaderSize ? 0 : ends.BinarySearch(offset) + 1] - offset;
            segment.CountDead(length);
            segment.DeadTombstoneBytes += node.IsTombstone ? length : 0;
            return length;
        }
    }
}
