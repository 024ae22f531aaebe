using System.ComponentModel;

namespace ActorEtcd.Store;

/// <summary>Sizes of the store.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreSettings
{
    /// <summary>Bytes of a segment; a longer record gets a segment of its own.</summary>
    public int SegmentCapacity { get; init; } = 16 * 1024 * 1024;

    /// <summary>A sealed segment with a smaller part of live bytes is rewritten.</summary>
    public double RewriteLiveRatio { get; init; } = 0.5;

    /// <summary>The part of the heap limit that the replicated state may take.</summary>
    internal int MemoryQuotaPercent { get; init; } = 40;

    /// <summary>Called for each segment of a long pass, with what was done, to how many, and of how many.</summary>
    internal Action<string, int, int>? Progress { get; init; }
}
