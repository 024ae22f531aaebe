namespace ActorEtcd;

/// <summary>
/// Whoever waits for the result of a request. A caller that has left may have sent a newer request elsewhere, which the old one must
/// not overtake. It is polled before each attempt, so a request that succeeds at once registers no callback and no timer. Thread-safe.
/// </summary>
internal class Caller(CancellationToken cancellation)
{
    /// <summary>Once true, it stays true.</summary>
    public virtual bool HasLeft => cancellation.IsCancellationRequested;

    /// <summary>Set if the caller's permission was checked against users that may be outdated.</summary>
    public UsersCheck? UsersCheck { get; init; }
}
