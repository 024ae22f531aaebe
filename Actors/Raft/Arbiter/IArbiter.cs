using ActorEtcd.Dispatch;

namespace ActorEtcd.Raft.Arbiter;

/// <summary>The store that holds the records. Every operation on it is linearizable.</summary>
internal interface IArbiter
{
    /// <summary>
    /// Begins the call without blocking or throwing, and responds at most once, on any thread. Only the newest call
    /// is awaited, so earlier ones may be abandoned and must not delay it.
    /// </summary>
    void Begin(ArbiterCall call, Action<ArbiterResponse> respond);
}

/// <summary>An operation on the record of that name.</summary>
internal closed record ArbiterCall(ulong Name)
{
    /// <summary>Unique among a member's calls, also across launches.</summary>
    public long Id { get; init; }

    public sealed record Read(ulong Name) : ArbiterCall(Name);

    /// <summary>
    /// Writes a closed record unless one exists. The log will name it, so the call must first put the arbiter's
    /// feature level in use. It must not repeat a write whose outcome is unknown, which could recreate a lost record.
    /// </summary>
    public sealed record Create(ulong Name) : ArbiterCall(Name);

    /// <summary>Replaces the record if it exists and is the expected one.</summary>
    public sealed record Swap(ulong Name, ArbiterRecord Expected, ArbiterRecord Next) : ArbiterCall(Name);

    public sealed record Delete(ulong Name) : ArbiterCall(Name);
}

/// <param name="Id">That of the call.</param>
/// <param name="Record">The record after the call, changed or not; null if it is missing or unreadable.</param>
/// <param name="Failure">Why the outcome is unknown; null if the store has responded.</param>
internal sealed record ArbiterResponse(long Id, ArbiterRecord? Record, string? Failure = null) : INodeMessage
{
    /// <summary>How often the store was seen to go back. A flag could get lost with an abandoned call.</summary>
    public int Restores { get; init; }
}
