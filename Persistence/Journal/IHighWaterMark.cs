namespace ActorEtcd.Persistence.Journal;

/// <summary>
/// Records, outside the WAL, how much data is durable, so that the next start notices files that were deleted, truncated or
/// replaced. Each call fsyncs, so none is made for an ordinary write. A full disk leaves the previous mark, still a lower bound.
/// </summary>
internal interface IHighWaterMark
{
    /// <summary>Whether the directory is the member's. An application may use the same plug-ins with other directories.</summary>
    bool Covers(string directory);

    /// <summary>The WAL was opened, first written, rotated or closed, and is durable up to this position.</summary>
    void WalReached(WalPosition position);

    /// <summary>The newest WAL file is about to be shortened on purpose.</summary>
    void BeforeTruncate();

    /// <summary>The WAL files before this sequence number are about to be deleted.</summary>
    void BeforeTrim(long firstKept);

    /// <summary>A checkpoint file is durable.</summary>
    void CheckpointSaved(string path, ReadOnlySpan<byte> content);
}
