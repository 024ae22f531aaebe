using System.Collections.Immutable;
using ActorEtcd.Dispatch;

namespace ActorEtcd.Store;

/// <summary>To the scrubber: this segment holds a corrupt record. Published on the event stream.</summary>
internal sealed record VerifySegment(long Id) : INodeMessage;

/// <summary>The segment file matches its manifest again.</summary>
/// <param name="Bytes">How many of its bytes came from another member.</param>
internal sealed record SegmentRepaired(SegmentInfo Segment, long Bytes) : INodeMessage;

/// <summary>No reachable peer has the missing records.</summary>
internal sealed record SegmentRepairFailed(SegmentInfo Segment, string Reason) : INodeMessage
{
    /// <summary>The corrupt ranges, if a purge is still to be tried.</summary>
    public ImmutableArray<SegmentGap>? Gaps { get; init; }
}

/// <summary>
/// To the apply actor, through the root: rewrite the segment without its gaps. The response is
/// <see cref="PurgeAccepted"/> or <see cref="SegmentRepairFailed"/>.
/// </summary>
internal sealed record PurgeSegment(SegmentInfo Segment, ImmutableArray<SegmentGap> Gaps) : INodeMessage;

/// <summary>No corrupt record of the segment is needed. It is deleted after its rewrite and a checkpoint.</summary>
internal sealed record PurgeAccepted(long Id) : INodeMessage;

/// <summary>To the repair coordinator, through the root: a repaired segment was read back intact.</summary>
internal sealed record SegmentIntact(long Id) : INodeMessage;
