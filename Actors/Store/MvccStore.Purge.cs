using System.Collections.Immutable;

namespace ActorEtcd.Store;

// Purging: rewrites a corrupt segment without its corrupt records, once it is proven that they are all compacted.
//
// The proof never trusts a corrupt byte. A running store counts: if the intact records include as many of the index's
// as the segment holds, no other is needed. A store that is being opened compares its IndexDigest with the manifest's.
internal sealed partial class MvccStore
{
    private readonly Dictionary<Segment, Purge> _purges = [];
    private ulong _indexDigest = IndexDigest.Empty;

    /// <summary>Grows when a corrupt segment has left the store, although the last checkpoint may name it.</summary>
    public long Purged { get; private set; }

    /// <summary>
    /// Has <see cref="RewriteSlice"/> leave out the gaps of a segment. Returns false, and changes nothing, unless no
    /// record in them is needed.
    /// </summary>
    public bool TryPurge(long id, ImmutableArray<SegmentGap> gaps)
    {
        if (_segments.FirstOrDefault(segment => segment.Id == id) is not { } corrupt)
        {
            var isUnused = !_staged.Exists(segment => segment.Id == id);
            Purged += isUnused ? 1 : 0;
            return isUnused;
        }

        if (_purges.TryGetValue(corrupt, out var begun) && begun.Gaps.SequenceEqual(gaps))
        {
            return true;
        }

        var position = _segments.IndexOf(corrupt);
        var rewrite = _rewrite is { } running && running.Includes(position) ? running : null;
        if (Prove(corrupt, gaps, rewrite, position) is not { } purge)
        {
            return false;
        }

        // A rewrite cannot pause for another one, which would have to drop the puts first.
        var isTooLate = rewrite is not null
            && (PutsHiddenBy(purge, before: rewrite.First) is not null || purge.MayHidePutsIn(rewrite.Output));
        if (!isTooLate)
        {
            _purges[corrupt] = purge;
        }

        return !isTooLate;
    }

    // Accounts for the live records and the compacted tombstones that no rewrite has passed yet.
    private Purge? Prove(Segment corrupt, ImmutableArray<SegmentGap> gaps, Rewrite? rewrite, int position)
    {
        var records = corrupt.LiveRecords;
        var (offset, tombstoneBytes) = (Segment.HeaderSize, corrupt.DeadTombstoneBytes);
        if (rewrite is not null && position < rewrite.First + rewrite.SourcesDone)
        {
            (offset, tombstoneBytes) = (corrupt.Length, 0);
        }
        else if (rewrite?.Source == corrupt)
        {
            (offset, tombstoneBytes) = (rewrite.Offset, tombstoneBytes - rewrite.PassedTombstoneBytes);
        }

        var purge = new Purge(gaps);
        try
        {
            for (offset = purge.SkipGap(offset); offset < corrupt.Length; offset = purge.SkipGap(offset))
            {
                var frame = corrupt.FrameAt(offset);
                var head = _index.Tree.Find(KeyValue.ParseKey(frame.Payload));
                if (head?.Find(frame.Main, frame.Sub)?.Place() == (corrupt, offset))
                {
                    records--;
                }
                else if (frame.Main > _compactRevision)
                {
                    return null;
                }
                else if (frame.IsTombstone)
                {
                    tombstoneBytes -= frame.Length;
                }

                offset += frame.Length;
            }
        }
        catch (SegmentCorruptedException)
        {
            return null;
        }

        var withDeadPuts = _segments.Append(_rewrite?.Output).OfType<Segment>()
            .Where(segment => tombstoneBytes != 0 && segment.HasDeadPuts);
        return records == 0 ? purge with { HidesPutsIn = [.. withDeadPuts.Select(static other => other.Id)] } : null;
    }

    // A lost tombstone cannot be copied, and its key is unknown. So every older compacted put goes before it does.
    private Rewrite? FindPurge()
    {
        for (var position = 0; _purges.Count > 0 && position < _segments.Length; position++)
        {
            if (_purges.TryGetValue(_segments[position], out var purge))
            {
                var first = PutsHiddenBy(purge, before: position) ?? position;
                return NewRewrite(first, 1, _segments.Take(first).Any(static segment => segment.HasDeadPuts));
            }
        }

        return null;
    }

    private int? PutsHiddenBy(Purge purge, int before)
    {
        for (var position = 0; position < before; position++)
        {
            if (purge.MayHidePutsIn(_segments[position]))
            {
                return position;
            }
        }

        return null;
    }

    private void SkipGap(Rewrite rewrite)
    {
        if (_purges.TryGetValue(rewrite.Source, out var purge)
            && purge.SkipGap(rewrite.Offset) is var next
            && next != rewrite.Offset
            && PutsHiddenBy(purge, before: rewrite.First) is null)
        {
            rewrite.Offset = next;
        }
    }

    // For opening: the copy replaces the segment only in memory, until the next checkpoint.
    private Segment? CopyIntact(SegmentInfo info)
    {
        var repair = _storage.ReadDamaged(info) is { } bytes ? new SegmentRepair(info, bytes) : null;
        if (repair?.MayLackOnlyUpTo(_compactRevision) != true)
        {
            return null;
        }

        var copy = _storage.Create(info.Length);
        foreach (var frame in repair.IntactFrames())
        {
            frame.Span.CopyTo(copy.Reserve(frame.Length));
            copy.Commit(frame.Length, RecordFrame.At(frame.Span).Main);
        }

        copy.Seal();
        return copy;
    }

    private sealed record Purge(ImmutableArray<SegmentGap> Gaps)
    {
        private readonly Dictionary<int, int> _lengths =
            Gaps.ToDictionary(static gap => gap.Start, static gap => gap.Length);

        /// <summary>
        /// If a gap held a tombstone, the segments that had dead puts at the proof. A put that died later was live when
        /// that tombstone was already compacted. Counting it would block a rewrite that has begun.
        /// </summary>
        public ImmutableHashSet<long> HidesPutsIn { get; init; } = [];

        public bool MayHidePutsIn(Segment? segment) => segment is not null && HidesPutsIn.Contains(segment.Id);

        public int SkipGap(int offset) => offset + _lengths.GetValueOrDefault(offset);
    }
}
