namespace ActorEtcd.Raft;

/// <summary>The wording of an <see cref="Outage"/>.</summary>
internal static class Outages
{
    /// <returns>A phrase that follows the member's name; null if there is no outage.</returns>
    public static string? Phrase(this Outage outage) => outage switch
    {
        Outage.Isolated => "reaches neither a leader nor a quorum",
        Outage.NoLeader => "reaches no leader",
        Outage.Backlog => "cannot follow the leader with a stalled disk",
        _ => null,
    };
}
