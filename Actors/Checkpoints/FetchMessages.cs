using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// Raft to segments actor: fetch the checkpoint's missing segments from the leader. The response is <see cref="CheckpointFetched"/> or
/// <see cref="CheckpointFetchFailed"/>. Replaces a fetch in progress.
/// </summary>
internal sealed record FetchCheckpoint(CheckpointManifest Manifest, IActorRef Source) : INodeMessage
{
    /// <summary>Repeated in the response. Two leaders may offer different checkpoints with one index.</summary>
    public long Number { get; init; }
}

/// <summary>
/// All segments of the checkpoint are on this disk, and stay there until the next <see cref="FetchCheckpoint"/> or
/// <see cref="EndFetch"/>. The manifest uses local segment ids.
/// </summary>
internal sealed record CheckpointFetched(long Number, CheckpointManifest Manifest) : INodeMessage;

internal sealed record CheckpointFetchFailed(
    long Number, CheckpointManifest Manifest, FetchFailure Failure, string Reason) : INodeMessage;

/// <summary>Raft to segments actor: this member has reached the checkpoint, by an install or by the log.</summary>
internal sealed record EndFetch : INodeMessage
{
    public static readonly EndFetch Instance = new();
}

/// <summary>Raft to segments actor: this leader has offered these segments to the peer at the address.</summary>
internal sealed record SegmentsOffered(Address Peer, StoreManifest Store) : INodeMessage;
