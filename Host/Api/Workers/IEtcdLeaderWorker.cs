#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Work that only the leader of an election does. Each term has a new worker, in a new scope.</summary>
public interface IEtcdLeaderWorker
{
    /// <summary>Works until the token is cancelled. The instance resigns only after this has ended.</summary>
    /// <remarks>If it returns earlier, the instance stays the leader. If it throws, the next candidate leads.</remarks>
    /// <param name="term">The leadership, with its key and fencing revision.</param>
    /// <param name="cancellationToken">Cancelled when the leadership is lost or the host stops.</param>
    Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken);
}
