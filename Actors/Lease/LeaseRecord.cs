namespace ActorEtcd.Lease;

/// <summary>The replicated state of one lease.</summary>
/// <param name="Id">Its identity, never 0.</param>
/// <param name="TtlSeconds">The time to live that it was granted, and that a keep-alive renews it to.</param>
/// <param name="RemainingTtlSeconds">
/// The last checkpointed remaining time to live, from which a new leader starts; 0 when there is none, then the granted one counts.
/// </param>
internal sealed record LeaseRecord(LeaseId Id, long TtlSeconds, long RemainingTtlSeconds = 0)
{
    /// <summary>The lease does not expire, because the cluster is a standby. It is derived from the standby's state and not stored.</summary>
    internal bool IsFrozen { get; init; }

    /// <summary>
    /// The user whose share the lease counts towards; empty if unknown. Old checkpoints lack it, so members may
    /// differ, and it must decide no log entry and enter no hash.
    /// </summary>
    internal string User { get; init; } = string.Empty;

    /// <summary>The log index of the grant; 0 if unknown. Old checkpoints lack it, so it must enter no hash.</summary>
    internal long GrantIndex { get; init; }
}
