using ActorEtcd.Store;

namespace ActorEtcd.Log;

/// <summary>
/// A member's state at one applied index: the Raft configuration, the store's segments, and the encoded state outside the store
/// (leases, alarms and so on).
/// </summary>
internal sealed record CheckpointManifest(
    long Index, long Term, RaftConfiguration Configuration, StoreManifest Store, Bytes State)
{
    /// <summary>That of the entry at the index, which a restarted member no longer holds; 0 if it is unknown.</summary>
    public ulong RequestId { get; init; }
}
