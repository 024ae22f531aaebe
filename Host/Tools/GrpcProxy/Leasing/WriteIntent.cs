namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>Keys about to be written through this proxy. They cannot be acquired until the write completes.</summary>
/// <param name="Written">The client-visible keys.</param>
/// <param name="Acquisitions">Acquisitions already in flight, which the write waits for.</param>
internal sealed record WriteIntent(IReadOnlyList<KeyInterval> Written, IReadOnlyList<Task> Acquisitions);
