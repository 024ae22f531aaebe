namespace ActorEtcd.Store;

/// <summary>Sizes of the store.</summary>
internal sealed record StoreSettings
{
    /// <summary>Bytes of a segment; a longer record gets a segment of its own.</summary>
    public int SegmentCapacity { get; init; } = 16 * 1024 * 1024;

    /// <summary>A sealed segment with a smaller part of live bytes is rewritten.</summary>
    public double RewriteLiveRatio { get; init; } = 0.5;

    /// <summary>The part of the heap limit that the replicated state may take.</summary>
    internal int MemoryQuotaPercent { get; init; } = 40;

    /// <summary>Receives the progress of a pass over all segments, on the thread that makes it.</summary>
    internal Action<string>? Progress { get; init; }

    /// <summary>The capacity of the segments between two such reports.</summary>
    internal int ProgressBytes { get; init; } = 1 << 30;

    internal void ReportProgress(string verb, int done, int total)
    {
        if (done % Math.Max(1, ProgressBytes / SegmentCapacity) == 0)
        {
            Progress?.Invoke($"{verb} {done} of {total} segments");
        }
    }
}
