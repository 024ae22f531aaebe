namespace ActorEtcd.Store;

// Reclaims space: copies the live records of sparse segments into a new one, in bounded slices, then swaps it in. Reads are unaffected,
// because the records and their order do not change.
//
// Invariant: a tombstone leaves the segments no earlier than the puts that it deletes. Recovery rebuilds the index from the
// segments alone, and would take a put without its tombstone for a live key.
internal sealed partial class MvccStore
{
    private Rewrite? _rewrite;

    // The segments that a defragmentation must still visit. Its own output is never added, so it terminates.
    private HashSet<long>? _defragmenting;

    /// <summary>Whether garbage that existed at <see cref="BeginDefragment"/> remains to be reclaimed.</summary>
    public bool IsDefragmenting => _defragmenting is not null;

    public bool IsRewriting => _rewrite is not null;

    /// <summary>
    /// Set while a follower fetches the segments. It must fetch a rewritten one again, and at a live ratio of a half,
    /// rewrites can produce as many bytes as the clients do. At two thirds of that ratio, they produce half as many.
    /// </summary>
    public bool IsBeingCopied { get; set; }

    private double RewriteLiveRatio => _settings.RewriteLiveRatio * (IsBeingCopied ? 2.0 / 3 : 1);

    /// <summary>Bytes that finished rewrites have copied since the store was opened.</summary>
    public long RewrittenBytes { get; private set; }

    /// <summary>The bytes of records that commands have written since the store was opened.</summary>
    public long AppendedBytes { get; private set; }

    /// <summary>The same without tombstones.</summary>
    public long PutBytes { get; private set; }

    /// <summary>Bytes that they have removed from the store. The next checkpoint frees them.</summary>
    public long ReclaimedBytes { get; private set; }

    /// <summary>
    /// Marks every current segment that has garbage for rewriting. Small adjacent segments are merged.
    /// </summary>
    public void BeginDefragment()
    {
        if (!_segments.IsEmpty && HasGarbage(_segments[^1]))
        {
            _segments[^1].Seal();
        }

        _defragmenting ??= [];
        _defragmenting.UnionWith(_segments.Select(static segment => segment.Id));
    }

    /// <summary>
    /// Processes roughly the given number of records, starting a rewrite if one is worthwhile. Returns whether more work remains.
    /// </summary>
    /// <param name="durableUpTo">
    /// Set on a full disk: segments up to this id may be dropped but not copied, since a copy needs space before it frees any.
    /// </param>
    public bool RewriteSlice(int itemsMax, long durableUpTo = 0)
    {
        // Which segments hold dead puts is known only when the compaction has finished.
        _rewrite ??= IsCompacting ? null : FindRewrite(durableUpTo);
        if (_rewrite is null)
        {
            return false;
        }

        _sizeOfOlder = null;
        var rewrite = _rewrite;
        for (var items = 0; items < itemsMax && !rewrite.IsFinished; items++)
        {
            CopyNext(rewrite);
        }

        if (rewrite.IsFinished)
        {
            Finish(rewrite);
        }

        return true;
    }

    private Rewrite? FindRewrite(long durableUpTo)
    {
        var found = (durableUpTo == 0 ? FindPurge() : null) ?? FindRun(durableUpTo);
        if (found is null && durableUpTo == 0)
        {
            _defragmenting = null;
        }

        return found;
    }

    // Finds adjacent segments whose live records fit in one segment, if rewriting them saves space. A segment that was written with a
    // larger capacity may not fit, and is then rewritten alone.
    private Rewrite? FindRun(long durableUpTo)
    {
        var blocker = FindTombstoneBlocker();
        var keepsTombstones = false;
        for (var first = 0; first < _segments.Length; first++)
        {
            var count = 0;
            var size = (long)Segment.HeaderSize;
            var shrinks = false;
            for (; first + count < _segments.Length; count++)
            {
                var segment = _segments[first + count];
                var kept = segment.LiveBytes + (keepsTombstones ? segment.DeadTombstoneBytes : 0);
                if (!(segment == blocker || IsCandidate(segment, kept))
                    || (kept > 0 && segment.Id <= durableUpTo)
                    || (count > 0 && size + kept > _settings.SegmentCapacity))
                {
                    break;
                }

                size += kept;
                shrinks |= Segment.HeaderSize + kept < segment.Length;
            }

            if (count > 1 || shrinks)
            {
                return NewRewrite(first, count, keepsTombstones);
            }

            keepsTombstones |= _segments[first].HasDeadPuts;
        }

        return null;
    }

    private Rewrite NewRewrite(int first, int count, bool keepsTombstones) => new(first, count, _segments[first])
    {
        DropsTombstonesBelow = keepsTombstones ? 0 : _compactRevision,
        OutputBytesMax = Segment.HeaderSize + (int)_segments.Skip(first).Take(count).Sum(
            segment => segment.LiveBytes + (keepsTombstones || segment.MaxRevision >= _compactRevision ? segment.DeadTombstoneBytes : 0)),
    };

    // The oldest segment with dead puts, once the tombstones that such segments keep on disk are worth rewriting them for.
    private Segment? FindTombstoneBlocker()
    {
        Segment? oldest = null;
        long cost = 0, gain = 0;
        foreach (var segment in _segments)
        {
            gain += oldest is not null && segment.IsSealed ? segment.DeadTombstoneBytes : 0;
            if (gain > _settings.RewriteLiveRatio * cost)
            {
                return oldest;
            }

            if (segment.HasDeadPuts)
            {
                oldest ??= segment;
                cost += segment.LiveBytes;
            }
        }

        return null;
    }

    private bool IsCandidate(Segment segment, long keptBytes) =>
        segment.IsSealed
        && (keptBytes < RewriteLiveRatio * segment.Length || _defragmenting?.Contains(segment.Id) == true);

    private static bool HasGarbage(Segment segment) => segment.LiveBytes < segment.Length - Segment.HeaderSize;

    private void CopyNext(Rewrite rewrite)
    {
        SkipGap(rewrite);
        var source = rewrite.Source;
        var mayKeepTombstones = source.DeadTombstoneBytes > 0 && source.MaxRevision >= rewrite.DropsTombstonesBelow;
        if (rewrite.Offset >= source.Length || (source.LiveRecords == 0 && !mayKeepTombstones))
        {
            var next = rewrite.SourcesDone + 1;
            rewrite.MoveTo(next < rewrite.Count ? _segments[rewrite.First + next] : null);
            return;
        }

        var offset = rewrite.Offset;
        rewrite.Ahead.MoveTo(source, offset);
        var frame = source.FrameAt(offset);
        rewrite.Offset += frame.Length;
        var head = _index.Tree.Find(KeyValue.ParseKey(frame.Payload));
        if (head?.Find(frame.Main, frame.Sub) is { } node && node.Place() == (source, offset))
        {
            var newOffset = Copy(rewrite, offset, frame);
            rewrite.Output!.CountLive(frame.Length);
            source.CountDead(frame.Length);
            node.MoveTo(rewrite.Output, newOffset);
            return;
        }

        rewrite.PassedTombstoneBytes += frame.IsTombstone ? frame.Length : 0;
        if (frame.IsTombstone && frame.Main >= rewrite.DropsTombstonesBelow && head?.At(_compactRevision) is null)
        {
            // No later change of the key supersedes the older puts in its place.
            Copy(rewrite, offset, frame);
            rewrite.Output!.DeadTombstoneBytes += frame.Length;
        }
    }

    private int Copy(Rewrite rewrite, int offset, RecordFrame frame)
    {
        if (rewrite.Output is null)
        {
            rewrite.Output = _storage.Create(Math.Max(_settings.SegmentCapacity, rewrite.OutputBytesMax));
            TakeSegments(_segments);
        }

        rewrite.Source.GetSpan().Slice(offset, frame.Length).CopyTo(rewrite.Output.Reserve(frame.Length));
        return rewrite.Output.Commit(frame.Length, frame.Main);
    }

    // Invariant: only the rewrite replaces segments, and the writer only appends, so the sources are where they were.
    private void Finish(Rewrite rewrite)
    {
        _rewrite = null;
        for (var index = 0; index < rewrite.Count; index++)
        {
            var source = _segments[rewrite.First + index];

            // A compaction may have counted a corrupt record with a wrong length.
            var isPurged = _purges.Remove(source);
            Invariant.Check(
                source.LiveRecords == 0 && (source.LiveBytes == 0 || isPurged),
                $"segment {source.Id} still has {source.LiveRecords} live records after its rewrite");
            _storage.Drop(source);
            ReclaimedBytes += source.Length;
            Purged += isPurged ? 1 : 0;
        }

        var segments = _segments.RemoveRange(rewrite.First, rewrite.Count);
        if (rewrite.Output is { } output)
        {
            output.Seal();
            RewrittenBytes += output.Length;
            ReclaimedBytes -= output.Length;
            segments = segments.Insert(rewrite.First, output);
        }

        TakeSegments(segments);
    }

    private void AbandonRewrite()
    {
        if (_rewrite?.Output is { } output)
        {
            _storage.Drop(output);
        }

        _rewrite = null;
    }

    private sealed class Rewrite(int first, int count, Segment source)
    {
        public int First { get; } = first;

        public int Count { get; } = count;

        /// <summary>No older segment holds a put that a tombstone below this revision deletes.</summary>
        public required long DropsTombstonesBelow { get; init; }

        public required int OutputBytesMax { get; init; }

        public int SourcesDone { get; private set; }

        public Segment Source { get; private set; } = source;

        public int Offset { get; set; } = Segment.HeaderSize;

        /// <summary>Bytes of the source's compacted tombstones before the offset.</summary>
        public long PassedTombstoneBytes { get; set; }

        public ReadAhead Ahead { get; } = new();

        public Segment? Output { get; set; }

        public long OutputBytes => Output?.Length ?? 0;

        public long OutputLiveBytes => Output?.LiveBytes ?? 0;

        public bool IsFinished => SourcesDone == Count;

        public bool Includes(int position) => position >= First && position < First + Count;

        public void MoveTo(Segment? next)
        {
            SourcesDone++;
            Source = next ?? Source;
            Offset = Segment.HeaderSize;
            PassedTombstoneBytes = 0;
        }
    }
}
