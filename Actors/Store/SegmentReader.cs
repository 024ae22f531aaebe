namespace ActorEtcd.Store;

/// <summary>Lists a segment's records in order: from its summary, or if that is empty, from the records.</summary>
/// <param name="isVerified">The segment's checksum has just been verified, so those of its records need not be.</param>
internal ref struct SegmentReader(Segment segment, ReadOnlySpan<byte> summary, bool isVerified)
{
    private readonly ReadAhead _ahead = new();
    private ReadOnlySpan<byte> _summary = summary;
    private int _next = Segment.HeaderSize;

    /// <summary>Where the record that was read last begins.</summary>
    public int Offset { get; private set; }

    /// <exception cref="SegmentCorruptedException">The record is corrupt.</exception>
    public bool TryRead(out RecordSummary record)
    {
        record = default;
        if (_next >= segment.Length)
        {
            return false;
        }

        Offset = _next;
        record = _summary.IsEmpty ? Scan() : RecordSummary.Read(ref _summary);
        _next += record.Length;
        return true;
    }

    private readonly RecordSummary Scan()
    {
        _ahead.MoveTo(segment, Offset);
        var frame = isVerified ? segment.UncheckedFrameAt(Offset) : segment.FrameAt(Offset);
        var length = frame.PayloadLength;
        return length > 0 && frame.Length <= segment.Length - Offset
            ? RecordSummary.Of(frame)
            : throw new SegmentCorruptedException($"{segment.Id}", Offset, $"invalid record of {length} bytes");
    }
}
