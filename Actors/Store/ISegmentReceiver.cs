namespace ActorEtcd.Store;

/// <summary>Receives the bytes of another member's segment, in order.</summary>
internal interface ISegmentReceiver
{
    /// <summary>The bytes received so far, which is the offset to resume at.</summary>
    int Received { get; }

    /// <summary>Appends bytes. Throws <see cref="SegmentWriteException"/>.</summary>
    void Append(ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Verifies the segment, makes it durable and returns it with a local id. Throws <see cref="SegmentCorruptedException"/> if the
    /// checksum or length differs.
    /// </summary>
    SegmentInfo Complete();

    /// <summary>Discards the received bytes.</summary>
    void Abandon();
}
