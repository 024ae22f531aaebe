using System.Collections.Immutable;

namespace ActorEtcd.Messages;

/// <summary>Creates a lease (etcd: <c>LeaseGrantRequest</c>); the time to live is in seconds.</summary>
public sealed record LeaseGrantRequest(LeaseId Id, long TtlSeconds) : RaftCommand;

/// <summary>
/// Revokes a lease and deletes its keys (etcd: <c>LeaseRevokeRequest</c>). For an expiry, <paramref name="FenceTerm"/> is the proposing
/// leader's term, and the command has no effect in an entry of another term. It is 0 for a client's request.
/// </summary>
public sealed record LeaseRevokeRequest(LeaseId Id, long FenceTerm = 0) : RaftCommand;

/// <summary>etcd: <c>LeaseRevokeResponse</c>.</summary>
public sealed record LeaseRevokeResult(long Revision) : OpResult(Revision);

/// <summary>Records remaining times to live, so that a new leader neither extends nor cuts them (etcd: <c>LeaseCheckpointRequest</c>).</summary>
internal sealed record LeaseCheckpointRequest(ImmutableArray<LeaseCheckpoint> Checkpoints) : RaftCommand
{
    /// <summary>The proposing leader's term. In an entry of another term the request does nothing; 0 disables the check.</summary>
    internal long FenceTerm { get; init; }

    /// <summary>The leader knew the grants up to this index. Later leases keep their TTL; 0 disables that.</summary>
    internal long KnownIndex { get; init; }
}

/// <summary>The remaining time to live of one lease, in seconds.</summary>
internal readonly record struct LeaseCheckpoint(LeaseId Id, long RemainingTtlSeconds);
