using ActorEtcd.Store;

namespace ActorEtcd.Checkpoints;

/// <summary>A segment that this member lacks, and its unfinished file.</summary>
/// <param name="info">The segment as the source describes it.</param>
internal sealed class IncomingSegment(ISegmentStorage storage, SegmentInfo info)
{
    /// <summary>Local bytes with which the segment probably begins. Only its checksum can confirm that.</summary>
    private ReadOnlyMemory<byte> _prefix = storage.FindPrefix(info);
    private ISegmentReceiver? _receiver;

    public SegmentInfo Info { get; set; } = info;

    /// <summary>The offset of the first byte that must still come from the source.</summary>
    public int Received => _receiver?.Received ?? _prefix.Length;

    /// <summary>The bytes after <see cref="Received"/> that have been requested.</summary>
    public int InFlight { get; set; }

    public int Unrequested => Info.Length - Received - InFlight;

    public int Unwritten => Info.Length - (_receiver?.Received ?? 0);

    public bool HasFile => _receiver is not null;

    /// <exception cref="SegmentWriteException">The segment must be abandoned.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        Open().Append(bytes);
        InFlight = Math.Max(0, InFlight - bytes.Length);
    }

    /// <summary>Makes the segment durable. Null if the local prefix was wrong: all bytes must then come.</summary>
    /// <exception cref="SegmentWriteException">The segment must be abandoned.</exception>
    /// <exception cref="SegmentCorruptedException">The source has sent other bytes than its manifest names.</exception>
    public SegmentInfo? Complete()
    {
        try
        {
            return Open().Complete();
        }
        catch (SegmentCorruptedException) when (!_prefix.IsEmpty)
        {
            _prefix = default;
            Abandon();
            return null;
        }
    }

    /// <summary>Deletes the unfinished file.</summary>
    public void Abandon()
    {
        _receiver?.Abandon();
        (_receiver, InFlight) = (null, 0);
    }

    private ISegmentReceiver Open()
    {
        if (_receiver is null)
        {
            _receiver = storage.Receive(Info);
            _receiver.Append(_prefix.Span);
        }

        return _receiver;
    }
}
