using ActorEtcd.Store;

namespace ActorEtcd.Log;

/// <summary>
/// A member's state at one applied index: the Raft configuration, the store's segments, and the encoded state outside the store
/// (leases, alarms and so on).
/// </summary>
internal sealed record CheckpointManifest(
    long Index, long Term, RaftConfiguration Configuration, StoreManifest Store, Bytes State)
{
    /// <summary>Null for an imported state, and before release 0.3.0.</summary>
    public TermHistory? Terms { get; init; }
}
