using System.Collections.Immutable;

namespace ActorEtcd.Store;

/// <summary>
/// Rebuilds a corrupt segment from its intact records and those of peers. Segment boundaries differ between members, but a record's
/// frame is identical everywhere, so gaps are requested by revision. The result is accepted only if it has the length and checksum in
/// this member's own manifest.
/// </summary>
internal sealed class SegmentRepair
{
    /// <summary>The number of candidate fillings to try, most likely first.</summary>
    private const int TriesMax = 16;

    private readonly SegmentInfo _info;
    private readonly byte[] _bytes;

    /// <param name="bytes">The readable bytes, zero-filled to the segment's length.</param>
    public SegmentRepair(SegmentInfo info, byte[] bytes)
    {
        Invariant.Check(bytes.Length == info.Length, $"got {bytes.Length} bytes for a segment of {info.Length} bytes");
        _info = info;
        _bytes = bytes;
        Segment.Header.CopyTo(_bytes);
        Gaps = FindGaps();
    }

    /// <summary>The corrupt ranges, in order. Empty if at most the header is corrupt.</summary>
    public ImmutableArray<SegmentGap> Gaps { get; }

    /// <summary>False if all records are intact and yet not the manifest's, so that none can be trusted.</summary>
    public bool IsExplainedByGaps => !Gaps.IsEmpty || Crc32C.Compute(_bytes) == _info.Crc;

    /// <summary>False if a record after the revision is certainly lost. Such a record is not compacted.</summary>
    public bool MayLackOnlyUpTo(long revision) => IsExplainedByGaps && Gaps.All(gap => gap.After.Main <= revision);

    /// <summary>The frames outside the gaps, in order.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> IntactFrames()
    {
        for (int offset = Segment.HeaderSize, gap = 0; offset < _bytes.Length;)
        {
            var isGap = gap < Gaps.Length && Gaps[gap].Start == offset;
            var length = isGap ? Gaps[gap++].Length : RecordFrame.At(_bytes.AsSpan(offset)).Length;
            if (!isGap)
            {
                yield return _bytes.AsMemory(offset, length);
            }

            offset += length;
        }
    }

    /// <summary>The rebuilt segment; null if the records, one list per gap, do not reproduce its checksum.</summary>
    public byte[]? Fill(IReadOnlyList<IReadOnlyList<ReadOnlyMemory<byte>>> records)
    {
        Invariant.Check(records.Count == Gaps.Length, $"got {records.Count} record lists for {Gaps.Length} gaps");
        var ways = new List<List<byte[]>>();
        for (var gap = 0; gap < Gaps.Length; gap++)
        {
            ways.Add(WaysToFill(Gaps[gap], records[gap]));
            if (ways[gap].Count == 0)
            {
                return null;
            }
        }

        // With several gaps only the most likely filling of each is tried, because the combinations are exponential.
        for (var tried = 0; tried < (ways.Count == 1 ? ways[0].Count : 1); tried++)
        {
            for (var gap = 0; gap < Gaps.Length; gap++)
            {
                ways[gap][tried].CopyTo(_bytes, Gaps[gap].Start);
            }

            if (Crc32C.Compute(_bytes) == _info.Crc)
            {
                return _bytes;
            }
        }

        return null;
    }

    /// <summary>Runs of records that are exactly as long as the gap, those that resemble its bytes most first.</summary>
    private List<byte[]> WaysToFill(SegmentGap gap, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        var fitting = records.Where(record => IsWithin(gap, record.Span)).ToList();
        var ways = new List<(int Differing, byte[] Bytes)>();
        for (int first = 0, last = 0, length = 0; first < fitting.Count; length -= fitting[first].Length, first++)
        {
            while (last < fitting.Count && length < gap.Length)
            {
                length += fitting[last++].Length;
            }

            if (length == gap.Length)
            {
                var run = Concatenate(fitting, first, last, length);
                ways.Add((CountDiffering(run, _bytes.AsSpan(gap.Start, gap.Length)), run));
            }
        }

        return [.. ways.OrderBy(static way => way.Differing).Take(TriesMax).Select(static way => way.Bytes)];
    }

    private static bool IsWithin(SegmentGap gap, ReadOnlySpan<byte> frame)
    {
        if (!RecordFrame.IsIntact(frame))
        {
            return false;
        }

        var revision = RecordFrame.At(frame).Revision;
        return revision.CompareTo(gap.After) > 0 && revision.CompareTo(gap.Before) < 0;
    }

    private static byte[] Concatenate(List<ReadOnlyMemory<byte>> records, int first, int last, int length)
    {
        var run = new byte[length];
        var end = 0;
        for (var at = first; at < last; at++)
        {
            records[at].Span.CopyTo(run.AsSpan(end));
            end += records[at].Length;
        }

        return run;
    }

    private static int CountDiffering(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var count = 0;
        for (var at = 0; at < one.Length; at++)
        {
            count += one[at] == other[at] ? 0 : 1;
        }

        return count;
    }

    private ImmutableArray<SegmentGap> FindGaps()
    {
        var gaps = ImmutableArray.CreateBuilder<SegmentGap>();
        var after = new Revision(_info.MinRevision, -1);
        var offset = Segment.HeaderSize;
        while (offset < _bytes.Length)
        {
            if (IsNext(offset, after))
            {
                var frame = RecordFrame.At(_bytes.AsSpan(offset));
                after = frame.Revision;
                offset += frame.Length;
                continue;
            }

            var end = offset + 1;
            while (end < _bytes.Length && !IsNext(end, after))
            {
                end++;
            }

            var before = end < _bytes.Length
                ? RecordFrame.At(_bytes.AsSpan(end)).Revision
                : new Revision(_info.MaxRevision + 1, 0);
            gaps.Add(new SegmentGap(offset, end - offset, after, before));
            offset = end;
        }

        return gaps.ToImmutable();
    }

    /// <summary>Whether a valid record that can follow the last one begins here. The cheap tests come first: this runs at every byte.</summary>
    private bool IsNext(int offset, Revision after)
    {
        var rest = _bytes.AsSpan(offset);
        if (rest.Length < RecordFrame.HeaderSize)
        {
            return false;
        }

        var frame = RecordFrame.At(rest);
        return frame.Main >= after.Main
            && frame.Main <= _info.MaxRevision
            && frame.Revision.CompareTo(after) > 0
            && RecordFrame.IsIntact(rest);
    }
}

/// <summary>A corrupt byte range of a segment, and the revisions of the intact records around it.</summary>
internal sealed record SegmentGap(int Start, int Length, Revision After, Revision Before);
