using System.Collections.Immutable;
using ActorEtcd.Dispatch;

namespace ActorEtcd.Store;

/// <summary>
/// A message between the segments actors of two members. Responses echo <paramref name="Transfer"/>, so stale ones can be ignored.
/// </summary>
internal closed record SegmentMessage(long Transfer) : INodeMessage;

/// <summary>
/// Replaces the sender's pins, which last until it is idle for the pin timeout.
/// </summary>
internal sealed record PinSegments(long Transfer, ImmutableArray<long> Segments) : SegmentMessage(Transfer);

/// <summary>The segments are pinned, except the missing ones.</summary>
internal sealed record SegmentsPinned(long Transfer, ImmutableArray<long> Missing) : SegmentMessage(Transfer);

/// <summary>Requests bytes of a segment. The response is <see cref="SegmentChunk"/> or <see cref="SegmentUnavailable"/>.</summary>
internal sealed record ReadSegmentChunk(long Transfer, long Segment, int Offset, int Length) : SegmentMessage(Transfer);

/// <summary>The bytes of a segment from an offset on.</summary>
internal sealed record SegmentChunk(long Transfer, long Segment, int Offset, ReadOnlyMemory<byte> Bytes)
    : SegmentMessage(Transfer);

/// <summary>The segment does not exist, or is shorter than requested.</summary>
internal sealed record SegmentUnavailable(long Transfer, long Segment) : SegmentMessage(Transfer);

/// <summary>
/// Asks for the stored records between two revisions, neither included, in order; as many as fit the length, and at least one
/// if there is any. The response is <see cref="RecordsRead"/>.
/// </summary>
internal sealed record ReadRecords(long Transfer, Revision After, Revision Before, int Length) : SegmentMessage(Transfer);

/// <summary>Consecutive record frames, as stored in segments.</summary>
/// <param name="IsEnd">Whether these are the last records in the requested range.</param>
internal sealed record RecordsRead(long Transfer, ReadOnlyMemory<byte> Bytes, bool IsEnd) : SegmentMessage(Transfer);
