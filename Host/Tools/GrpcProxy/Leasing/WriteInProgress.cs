namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>A write that is about to be sent.</summary>
/// <param name="Touched">The owned keys that the write names. They remain owned.</param>
/// <param name="Lease">The session lease; 0 if there is no session.</param>
internal sealed record WriteInProgress(IReadOnlyList<OwnedKey> Touched, long Lease);
