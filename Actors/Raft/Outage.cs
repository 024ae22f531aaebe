namespace ActorEtcd.Raft;

/// <summary>Why a member cannot complete writes and linearizable reads. An ordinary election is no outage.</summary>
internal enum Outage
{
    None,

    /// <summary>It reaches neither a leader nor a quorum.</summary>
    Isolated,

    /// <summary>It reaches a quorum, but has had no leader that hears it for longer than an election takes.</summary>
    NoLeader,

    /// <summary>Its disk has stalled, and it cannot go on following the leader in memory.</summary>
    Backlog,
}
