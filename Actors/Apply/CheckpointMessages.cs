using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Store;

namespace ActorEtcd.Apply;

/// <summary>
/// Apply actor to checkpoint actor: make this state durable. The response is <see cref="CheckpointTaken"/> or
/// <see cref="CheckpointFailed"/>.
/// </summary>
/// <param name="State">The state outside the store, still to be encoded; null if the manifest already contains it.</param>
internal sealed record TakeCheckpoint(CheckpointManifest Manifest, ReplicatedState? State = null) : INodeMessage;

/// <summary>Apply actor to checkpoint actor: a checkpoint from the leader is in use, and durable.</summary>
internal sealed record CheckpointReplaced(CheckpointManifest Manifest) : INodeMessage;

/// <summary>Apply actor to checkpoint actor: the store has grown, or time has passed.</summary>
internal sealed record FillReserve : INodeMessage
{
    public static readonly FillReserve Instance = new();
}

/// <summary>Raft to apply actor: a follower waits for a checkpoint at this index or later.</summary>
internal sealed record CheckpointNeeded(long Index) : INodeMessage;

/// <summary>The checkpoint is durable; recovery starts at its index.</summary>
internal sealed record CheckpointTaken(long Index) : INodeMessage
{
    /// <summary>The size of the state segments, which every checkpoint rewrites.</summary>
    public long StateBytes { get; init; }
}

/// <summary>The checkpoint failed. The log still holds every entry, so the only cost is a longer recovery.</summary>
internal sealed record CheckpointFailed(long Index, string Reason) : INodeMessage;

/// <summary>Data that a checkpoint refers to is corrupt.</summary>
/// <param name="Segment">The corrupt segment, if any, which peers may be able to repair.</param>
internal sealed record StateCorrupted(string Reason, SegmentInfo? Segment = null)
{
    /// <summary>Whether the scrubber found it in a running store, which may then purge it.</summary>
    public bool IsScrubbed { get; init; }
}
