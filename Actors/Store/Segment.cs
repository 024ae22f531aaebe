using System.Buffers;

namespace ActorEtcd.Store;

/// <summary>
/// An append-only sequence of encoded records in revision order. Only the store's writer appends. Any thread may read up to a length
/// that a view or manifest has published; those bytes never change, and stay valid while the segment or a slice of it is referenced.
/// </summary>
internal abstract class Segment : MemoryManager<byte>
{
    /// <summary>The size of the header, which holds a magic string and the format version.</summary>
    public const int HeaderSize = 16;

    /// <summary>The record bytes covered by one entry of the sparse index.</summary>
    private const int SparseBytes = 16 * 1024;

    /// <summary>A longer record is prefetched, instead of being read from disk page by page.</summary>
    private const int PrefetchBytesMin = 16 * 1024;

    private readonly long[] _sparseRevisions;
    private readonly int[] _sparseOffsets;
    private int _sparseCount;
    private int _sparseNext;

    protected Segment(long id, int capacity)
    {
        Id = id;
        Capacity = capacity;
        _sparseRevisions = new long[(capacity / SparseBytes) + 1];
        _sparseOffsets = new int[_sparseRevisions.Length];
    }

    public static ReadOnlySpan<byte> Header => "ActorEtcdSeg\0\0\0\u0001"u8;

    /// <summary>The segment's id on this member; never reused.</summary>
    public long Id { get; }

    public int Capacity { get; }

    /// <summary>Bytes written, header included.</summary>
    public int Length { get; private set; }

    public long MinRevision { get; private set; }

    public long MaxRevision { get; private set; }

    public int Records { get; private set; }

    /// <summary>Bytes of the frames that the key index points to.</summary>
    internal long LiveBytes { get; set; }

    internal int LiveRecords { get; set; }

    /// <summary>Bytes of compacted tombstones. Recovery needs them while an older segment holds a put that they delete.</summary>
    internal long DeadTombstoneBytes { get; set; }

    internal bool HasDeadPuts => HeaderSize + LiveBytes + DeadTombstoneBytes < Length;

    /// <summary>Whether the segment accepts no more records.</summary>
    public bool IsSealed { get; private set; }

    /// <summary>Whether the bytes are mapped from disk and may be corrupt.</summary>
    protected virtual bool MayRot => false;

    internal void Seal() => IsSealed = true;

    /// <summary>Reserves space for a frame at the end; <see cref="Commit"/> appends it.</summary>
    internal Span<byte> Reserve(int frameLength) => GetSpan().Slice(Length, frameLength);

    internal int Remaining => Capacity - Length;

    /// <summary>Appends the reserved frame and returns its offset.</summary>
    internal int Commit(int frameLength, long main)
    {
        var offset = Length;
        Note(offset, frameLength, main);
        Length = offset + frameLength;
        return offset;
    }

    /// <summary>Removes the last frame, which is unpublished, and restores the maximum revision.</summary>
    internal void TakeBack(int offset, long maxRevision)
    {
        Length = offset;
        Records--;
        MaxRevision = Records == 0 ? 0 : Math.Min(MaxRevision, maxRevision);
        if (_sparseCount > 0 && _sparseOffsets[_sparseCount - 1] == offset)
        {
            _sparseNext = offset;
            Volatile.Write(ref _sparseCount, _sparseCount - 1);
        }
    }

    internal void CountLive(int frameLength)
    {
        LiveBytes += frameLength;
        LiveRecords++;
    }

    internal void CountDead(int frameLength)
    {
        LiveBytes -= frameLength;
        LiveRecords--;
    }

    /// <summary>Resets the counters before a scan.</summary>
    internal void ResetCounts()
    {
        LiveBytes = 0;
        LiveRecords = 0;
        DeadTombstoneBytes = 0;
        Records = 0;
        MinRevision = 0;
        MaxRevision = 0;
        _sparseNext = 0;
        _sparseCount = 0;
    }

    /// <summary>Counts a frame found by a scan.</summary>
    internal void Note(int offset, int frameLength, long main)
    {
        if (offset >= _sparseNext && _sparseCount < _sparseRevisions.Length)
        {
            _sparseRevisions[_sparseCount] = main;
            _sparseOffsets[_sparseCount] = offset;
            Volatile.Write(ref _sparseCount, _sparseCount + 1);
            _sparseNext = offset + SparseBytes;
        }

        MinRevision = Records == 0 ? main : MinRevision;
        MaxRevision = main;
        Records++;
    }

    /// <summary>An offset at or before the first record of the main revision.</summary>
    internal int Seek(long main)
    {
        var low = 0;
        var high = Volatile.Read(ref _sparseCount);
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (_sparseRevisions[middle] < main)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low == 0 ? HeaderSize : _sparseOffsets[low - 1];
    }

    /// <summary>The offset of a record, or null.</summary>
    /// <exception cref="SegmentCorruptedException">A record on the search path is corrupt.</exception>
    internal int? Find(long main, int sub)
    {
        var sought = new Revision(main, sub);
        var offset = Seek(main);
        while (offset < Length)
        {
            var frame = FrameAt(offset);
            var order = frame.Revision.CompareTo(sought);
            if (order >= 0)
            {
                return order == 0 ? offset : null;
            }

            offset += frame.Length;
        }

        return null;
    }

    /// <summary>Bytes of the segment without a copy; the slice keeps the segment alive.</summary>
    public ReadOnlyMemory<byte> Slice(int offset, int length) => CreateMemory(offset, length);

    /// <summary>The payload of the frame at the offset.</summary>
    /// <exception cref="SegmentCorruptedException">The record is corrupt.</exception>
    internal ReadOnlyMemory<byte> RecordAt(int offset) => CreateMemory(offset + RecordFrame.HeaderSize, FrameAt(offset).PayloadLength);

    /// <summary>The same for a known revision. After a lost write, another intact record can be in its place.</summary>
    internal ReadOnlyMemory<byte> RecordAt(int offset, long main, int sub)
    {
        var frame = FrameAt(offset);
        return frame.Main == main && frame.Sub == sub
            ? CreateMemory(offset + RecordFrame.HeaderSize, frame.PayloadLength)
            : throw new SegmentCorruptedException($"{Id:x16}", offset, "record revision mismatch") { SegmentId = Id };
    }

    /// <summary>
    /// Each encoded <see cref="RecordSummary"/>, in the buffer or in a larger one that replaces it. If the result is
    /// empty, the segment has been verified instead.
    /// </summary>
    /// <exception cref="SegmentCorruptedException">The segment has no summary, and is corrupt.</exception>
    internal virtual ReadOnlySpan<byte> ReadSummary(scoped ref byte[] buffer) => [];

    /// <summary>The same for any thread. Without a summary, it verifies nothing.</summary>
    internal virtual ReadOnlySpan<byte> PeekSummary(scoped ref byte[] buffer) => [];

    /// <summary>The frame at the offset.</summary>
    /// <exception cref="SegmentCorruptedException">The record is corrupt.</exception>
    internal RecordFrame FrameAt(int offset)
    {
        var bytes = GetSpan()[offset..];
        if (MayRot && bytes.Length > PrefetchBytesMin && RecordFrame.At(bytes).Length is > PrefetchBytesMin and var length)
        {
            Prefetch(offset, Math.Min(length, bytes.Length));
        }

        return !MayRot || RecordFrame.IsIntact(bytes)
            ? RecordFrame.At(bytes)
            : throw new SegmentCorruptedException($"{Id:x16}", offset, "record checksum mismatch") { SegmentId = Id };
    }

    /// <summary>The frame at the offset, unverified. Use it after verifying the whole segment, or to read only the length.</summary>
    internal RecordFrame UncheckedFrameAt(int offset) => RecordFrame.At(GetSpan()[offset..]);

    /// <summary>Checks a frame's length cheaply: another frame or the end of the segment must follow.</summary>
    /// <exception cref="SegmentCorruptedException">The record is corrupt.</exception>
    internal void CheckFrameLength(int offset)
    {
        // If the frame is intact, it is the next one that is corrupt, and that may be compacted.
        if (MayRot
            && !IsFrameEnd(offset, (long)offset + UncheckedFrameAt(offset).Length)
            && !RecordFrame.IsIntact(GetSpan()[offset..]))
        {
            throw new SegmentCorruptedException($"{Id:x16}", offset, "record length mismatch") { SegmentId = Id };
        }
    }

    private bool IsFrameEnd(int offset, long end)
    {
        if (end <= offset + RecordFrame.HeaderSize || end > Length - RecordFrame.HeaderSize)
        {
            return end == Length;
        }

        var next = UncheckedFrameAt((int)end);
        return next.Main >= UncheckedFrameAt(offset).Main && next.Main <= MaxRevision;
    }

    /// <summary>Lets the operating system reclaim pages that are backed by the file.</summary>
    public virtual void ReleasePages()
    {
    }

    /// <summary>Starts reading bytes from disk, if they are not in memory.</summary>
    internal virtual void Prefetch(int offset, int length)
    {
    }

    protected void Begin(int length) => Length = length;

    protected override void Dispose(bool disposing)
    {
    }
}
