using System.Buffers;
using System.Collections;
using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>
/// An immutable, thread-safe snapshot of the store. Every revision since the compaction stays readable while the view is referenced.
/// </summary>
internal sealed class StoreView
{
    private readonly ImmutableArray<Segment> _segments;

    /// <summary>The published length of the last segment, which the writer may have taken further since.</summary>
    private readonly int _lastLength;
    private KeyTree? _keys;

    /// <summary>In place of the index: by position, whether each record up to the compact revision is kept.</summary>
    private BitArray? _kept;

    internal StoreView(
        KeyTree keys,
        long revision,
        long compactRevision,
        ulong historyHash,
        long appliedIndex,
        long appliedTerm,
        StoreSize size)
    {
        _keys = keys;
        KeyCount = keys.Live;
        _segments = keys.Segments.All;
        _lastLength = _segments.IsEmpty ? 0 : _segments[^1].Length;
        Revision = revision;
        CompactRevision = compactRevision;
        HistoryHash = historyHash;
        AppliedIndex = appliedIndex;
        AppliedTerm = appliedTerm;
        Size = size;
    }

    /// <summary>The newest main revision; 1 for a store that nothing was ever written to.</summary>
    public long Revision { get; }

    /// <summary>The compact revision, below which reads fail; -1 if the store was never compacted.</summary>
    public long CompactRevision { get; }

    /// <summary>A running hash of all that was ever written; equal on all members at equal revisions.</summary>
    internal ulong HistoryHash { get; }

    /// <summary>The log entry that the view reflects, and its term.</summary>
    public long AppliedIndex { get; }

    public long AppliedTerm { get; }

    public StoreSize Size { get; }

    internal IndexVersion Index { get; init; }

    /// <inheritdoc cref="KeyIndex.MemoryBytes"/>
    internal long IndexBytes { get; init; }

    /// <summary>What the keys that were deleted at the compact revision take beyond that.</summary>
    internal long UncountedBytes { get; init; }

    /// <summary>Whether the sizes still include compacted history.</summary>
    internal bool IsCompacting { get; init; }

    /// <summary>Null unless the cluster is or was a standby.</summary>
    internal StandbyState? Standby { get; init; }

    /// <summary>The prefix quotas at this view. Their use is not a snapshot, and may be newer.</summary>
    internal QuotaTable Quotas { get; init; } = QuotaTable.Empty;

    /// <summary>The newest revision that the store reached without reporting each change. Watchers must read up to it from the store.</summary>
    internal long UnreportedRevision { get; init; }

    /// <summary>The compactions since the previous view, each with the compact revision before it. This view still has their records.</summary>
    internal ImmutableArray<(long Previous, long Revision)> NewCompactions { get; init; } = [];

    /// <summary>The segments that the view keeps readable, also after the store has deleted them.</summary>
    internal long[] SegmentIds => [.. _segments.Select(static segment => segment.Id)];

    /// <summary>The number of live keys.</summary>
    public int KeyCount { get; }

    /// <summary>False while a checkpoint is loaded in place of this store. Reads of keys then throw.</summary>
    internal bool HasIndex => _keys is not null;

    // etcd's clients try another member after this error.
    private KeyTree Keys => _keys ?? throw new EtcdException(EtcdError.TimeoutWaitAppliedIndex);

    internal StoreView WithoutIndex()
    {
        var copy = (StoreView)MemberwiseClone();
        copy._keys = null;
        return copy;
    }

    /// <summary>
    /// A view for <see cref="Records"/> and <see cref="Outline"/> alone, which takes a bit for each record instead of
    /// keeping the index in memory. Making it reads the outline.
    /// </summary>
    internal StoreView WithRecordsOnly(CancellationToken cancellation)
    {
        var kept = new BitArray(_segments.Sum(static segment => segment.Records));
        var position = 0;
        foreach (var (_, isKept) in OutlineOfAll().TakeWhile(next => next.Record.Revision.Main <= CompactRevision))
        {
            cancellation.ThrowIfCancellationRequested();
            kept[position++] = isKept;
        }

        var copy = WithoutIndex();
        copy._kept = kept;
        return copy;
    }

    /// <summary>Throws <see cref="EtcdException"/> with FutureRev or Compacted.</summary>
    public RangeResult Range(RangeRequest request) => KeyListing.Serves(request)
        ? new KeyListing(request, () => this).ToResult()
        : RangeEvaluation.Run(Keys, request, Revision, CompactRevision);

    /// <summary>Visits at least the keys that are live at a revision. Throws FutureRev or Compacted.</summary>
    internal void VisitAt<TVisitor>(long revision, KeyBounds range, ref TVisitor visitor)
        where TVisitor : struct, IKeyVisitor
    {
        CheckReadable(revision);
        Keys.Visit(range, ref visitor, skipsDeleted: true, revision);
    }

    /// <summary>Evaluates a transaction that only reads. Throws <see cref="EtcdException"/> with FutureRev or Compacted.</summary>
    internal TxnResult Txn(TxnRequest request) => TxnEvaluation.Run(Keys, request, Revision, CompactRevision);

    /// <summary>The record of a key at a revision (0: newest); false when it does not exist there.</summary>
    internal bool TryGet(Bytes key, long revision, out ReadOnlyMemory<byte> record)
    {
        CheckReadable(revision);
        var head = Keys.Find(key.Span);
        if (head?.At(revision <= 0 ? Revision : revision) is { IsTombstone: false } node)
        {
            record = node.Record();
            return true;
        }

        record = default;
        return false;
    }

    /// <summary>Whether the view's newest revision deleted the key.</summary>
    internal bool IsDeletedLast(Bytes key) => Keys.Find(key.Span)?.At(Revision) is { IsTombstone: true } node && node.Main == Revision;

    /// <summary>
    /// A key's record before a revision; empty if it did not exist. Valid for the revisions that this view added, even if the same
    /// batch compacted them.
    /// </summary>
    internal ReadOnlyMemory<byte> RecordBefore(Bytes key, long revision) =>
        Keys.Find(key.Span)?.At(revision - 1) is { IsTombstone: false } node ? node.Record() : default;

    /// <summary>
    /// The changes from a main revision to another, both included, in order. At the compact revision itself only
    /// what the compaction kept is seen, which is every change that watchers may still ask for.
    /// </summary>
    internal IEnumerable<StoreRecord> Events(long fromRevision, long toRevision)
    {
        if (fromRevision < CompactRevision)
        {
            throw new EtcdException(EtcdError.Compacted);
        }

        return EventsUnchecked(fromRevision, Math.Min(toRevision, Revision));
    }

    /// <summary>Like <see cref="Events"/>, but may omit the changes of keys outside the range.</summary>
    internal IEnumerable<StoreRecord> EventsCovering(KeyBounds range, long fromRevision, long toRevision) =>
        fromRevision > CompactRevision && RangeHistory.Find(Keys, range, fromRevision, Math.Min(toRevision, Revision)) is { } changes
            ? changes.Select(static change => new StoreRecord(change.Revision, change.Record(), change.IsTombstone))
            : Events(fromRevision, toRevision);

    /// <summary>
    /// The first of these revisions that changed the range, or else the one after them; null if only
    /// <see cref="Events"/> can tell, as for a range of more keys than given.
    /// </summary>
    internal long? FirstChangeOf(KeyBounds range, long fromRevision, long toRevision, long keysMax)
        => fromRevision > CompactRevision ? RangeHistory.First(Keys, range, fromRevision, toRevision, keysMax) : null;

    /// <summary>
    /// The records that remain once the compaction has finished, in revision order: every change since the compact revision,
    /// and of the older ones those that the compaction keeps. The same each time it is enumerated.
    /// </summary>
    internal IEnumerable<StoreRecord> Records() =>
        EventsUnchecked(fromRevision: 0, Revision)
            .Where((record, position) => IsKept(position, record.Key, record.Revision, record.IsTombstone));

    /// <summary>
    /// The <see cref="Records"/>, for their revisions and lengths alone. Those that a summary lists are neither read
    /// nor verified, so their bytes must not be used.
    /// </summary>
    internal IEnumerable<StoreRecord> Outline() =>
        OutlineOfAll().Where(static next => next.IsKept).Select(static next => next.Record);

    private IEnumerable<(StoreRecord Record, bool IsKept)> OutlineOfAll()
    {
        byte[] buffer = [];
        var records = 0;
        var ahead = new ReadAhead();
        foreach (var segment in _segments)
        {
            var length = segment == _segments[^1] ? _lastLength : segment.Length;
            var (position, end) = (0, segment.PeekSummary(ref buffer).Length);
            for (var offset = Segment.HeaderSize; offset < length;)
            {
                ReadOnlySpan<byte> summary = buffer.AsSpan(position..end);
                if (summary.IsEmpty)
                {
                    ahead.MoveTo(segment, offset);
                }

                var next = summary.IsEmpty
                    ? RecordSummary.Of(segment.FrameAt(offset))
                    : RecordSummary.Read(ref summary);
                var payload = segment.Slice(offset, next.Length)[RecordFrame.HeaderSize..];
                (position, offset) = (end - summary.Length, offset + next.Length);
                var isKept = IsKept(records++, next.Key, next.Revision, next.IsTombstone);
                yield return (new StoreRecord(next.Revision, payload, next.IsTombstone), isKept);
            }
        }
    }

    /// <summary>
    /// etcd's HashKV at a revision (0: newest): over the records that the compaction kept and that are still the
    /// newest of their keys at the revision, and over all records since. Throws Compacted or FutureRev.
    /// </summary>
    internal KvHash HashKv(long revision) => HasherOf(revision).Run();

    /// <summary>Like <see cref="HashKv"/>, for a caller that lets go of this view while the records are read.</summary>
    internal KvHasher HasherOf(long revision)
    {
        CheckReadable(revision);
        return new KvHasher(this, Keys, CompactRevision, revision <= 0 ? Revision : revision);
    }

    /// <summary>The hash that an etcd with this history reports, if it is compacted at least as far as this view.</summary>
    /// <inheritdoc cref="KvHasher.Run"/>
    internal uint HashKvOfSource(long revision, long compactRevision, long bumpedRevision)
        => new KvHasher(this, Keys, compactRevision, revision, bumpedRevision).Run().Hash;

    /// <summary>What <see cref="HashKv"/> gave at the revision of one of <see cref="NewCompactions"/>, just before it.</summary>
    internal KvHasher HasherBefore((long Previous, long Revision) compaction)
        => new(this, Keys, compaction.Previous, compaction.Revision);

    /// <summary>
    /// Reports the size of each key in the range, in order and including deleted ones, and returns the number of their records. The
    /// sizes of all keys add up to <see cref="StoreSize.LiveBytes"/>.
    /// </summary>
    internal long MeasureKeys(KeyBounds range, Action<Bytes, KeySize> measured)
        => MeasureKeys(range, measured, long.MaxValue).Records;

    /// <summary>The same for about so many records, with the key to go on from. That is empty at the end.</summary>
    internal (long Records, Bytes Next) MeasureKeys(KeyBounds range, Action<Bytes, KeySize> measured, long recordsMax)
    {
        var visitor = new KeySizeVisitor(Revision, measured) { RecordsMax = recordsMax };
        Keys.Visit(range, ref visitor);
        return (visitor.Records, visitor.Next);
    }

    /// <summary>Counts up to a limit the keys, live or deleted, that a read of an old revision visits.</summary>
    internal long CountIndexed(KeyBounds range, long limit)
    {
        var counter = new Countdown { Left = limit };
        Keys.Visit(range, ref counter);
        return limit - counter.Left;
    }

    /// <summary>Whether the first live keys of the range have records of so many bytes. It verifies none.</summary>
    internal bool HasRecordBytes(KeyBounds range, long keys, long bytes)
    {
        var counter = new ByteCountdown { Revision = Revision, Keys = keys, Bytes = bytes };
        _keys?.Visit(range, ref counter, skipsDeleted: true, Revision);
        return counter.Bytes <= 0;
    }

    /// <summary>Reads only the length, without verifying the record; 0 if the key has none or is unknown.</summary>
    internal int NewestRecordBytesOf(Bytes key) =>
        _keys?.Find(key.Span)?.At(Revision) is { } node ? KeySizeVisitor.LengthOf(node) : 0;

    /// <summary>A hash of all that is stored, for Maintenance.Hash.</summary>
    internal uint Hash() => HashKv(0).Hash;

    internal IEnumerable<StoreRecord> EventsUnchecked(long fromRevision, long toRevision)
    {
        var ahead = new ReadAhead();
        for (var index = 0; index < _segments.Length; index++)
        {
            var segment = _segments[index];
            var isLast = index == _segments.Length - 1;
            var length = isLast ? _lastLength : segment.Length;
            if (!isLast && segment.MaxRevision < fromRevision)
            {
                continue;
            }

            var offset = segment.Seek(fromRevision);
            while (offset < length)
            {
                ahead.MoveTo(segment, offset);
                var (record, frameLength) = ReadAt(segment, offset);
                if (record.Revision.Main > toRevision)
                {
                    yield break;
                }

                if (record.Revision.Main >= fromRevision)
                {
                    yield return record;
                }

                offset += frameLength;
            }
        }
    }

    /// <summary>
    /// The frames of stored records between two revisions, both exclusive, as stored in the segments: as many as fit the
    /// length, and at least one if there is any; and whether they are the last.
    /// </summary>
    internal (ReadOnlyMemory<byte> Frames, bool IsEnd) FramesBetween(Revision after, Revision before, int length)
    {
        var frames = new ArrayBufferWriter<byte>();
        foreach (var record in EventsUnchecked(after.Main, Math.Min(before.Main, Revision)))
        {
            if (record.Revision.CompareTo(after) <= 0 || record.Revision.CompareTo(before) >= 0)
            {
                continue;
            }

            var frameLength = RecordFrame.HeaderSize + record.Record.Length;
            if (frames.WrittenCount > 0 && frames.WrittenCount + frameLength > length)
            {
                return (frames.WrittenMemory, IsEnd: false);
            }

            var frame = frames.GetSpan(frameLength)[..frameLength];
            record.Record.Span.CopyTo(frame[RecordFrame.HeaderSize..]);
            RecordFrame.Complete(frame, record.Revision.Main, (int)record.Revision.Sub, record.IsTombstone);
            frames.Advance(frameLength);
        }

        return (frames.WrittenMemory, IsEnd: true);
    }

    private bool IsKept(int position, ReadOnlySpan<byte> key, Revision revision, bool isTombstone) =>
        revision.Main > CompactRevision
        || (_kept?[position] ?? (Keys.Find(key)?.At(CompactRevision)?.Revision == revision
            && (!isTombstone || revision.Main == CompactRevision)));

    private static (StoreRecord Record, int FrameLength) ReadAt(Segment segment, int offset)
    {
        var frame = segment.FrameAt(offset);
        var record = segment.Slice(offset + RecordFrame.HeaderSize, frame.PayloadLength);
        return (new StoreRecord(new Revision(frame.Main, frame.Sub), record, frame.IsTombstone), frame.Length);
    }

    private void CheckReadable(long revision)
    {
        if (revision > Revision)
        {
            throw new EtcdException(EtcdError.FutureRev);
        }

        if (revision > 0 && revision < CompactRevision)
        {
            throw new EtcdException(EtcdError.Compacted);
        }
    }

    private struct ByteCountdown : IKeyVisitor
    {
        public long Revision, Keys, Bytes;

        public static bool ReadsKeys => false;

        public bool Visit(Bytes key, RevisionNode head)
        {
            if (head.At(Revision) is { IsTombstone: false } node)
            {
                (Keys, Bytes) = (Keys - 1, Bytes - KeySizeVisitor.LengthOf(node));
            }

            return Keys > 0 && Bytes > 0;
        }
    }

    private struct Countdown : IKeyVisitor
    {
        public long Left;

        public static bool ReadsKeys => false;

        public bool Visit(Bytes key, RevisionNode head) => --Left > 0;
    }
}

/// <summary>Bytes of all segments, and of the records in them that can still be read.</summary>
internal readonly record struct StoreSize(long TotalBytes, long LiveBytes);
