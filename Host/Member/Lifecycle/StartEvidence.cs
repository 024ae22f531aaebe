using ActorEtcd.Host.Member.Transport;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>Signs of an earlier cluster that a start finds beside its directory and its peers' responses.</summary>
/// <param name="OwnData">The directory that <see cref="NearbyData"/> has found; null if there is none.</param>
/// <param name="Caller">A member that has dialed this one's peer URL; null if none has.</param>
/// <param name="Backup">The backup's URL if it has a history of the cluster that this start would found.</param>
internal readonly record struct StartEvidence(string? OwnData = null, PeerCaller? Caller = null, string? Backup = null);
