namespace ActorEtcd.Raft.Health;

/// <summary>The wording of an <see cref="Outage"/>.</summary>
internal static class Outages
{
    /// <returns>A phrase that follows the member's name; null if there is no outage.</returns>
    public static string? Phrase(this Outage outage) => outage switch
    {
        Outage.Isolated => "reaches neither a leader nor a quorum",
        Outage.NoLeader => "reaches no leader",
        Outage.Backlog => "cannot follow the leader with a stalled disk",
        Outage.Lagging => QuorumStanding.Lagging,
        Outage.FullDisk => "has a full disk",
        Outage.Replaying => "is applying its log",
        Outage.Recovering => QuorumStanding.Recovering,
        Outage.CatchingUp => "has not caught up with a leader yet",
        Outage.Removed => "was removed from the cluster",
        _ => null,
    };
}
