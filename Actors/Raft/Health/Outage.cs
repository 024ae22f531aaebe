using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Raft.Health;

/// <summary>Why a member cannot serve a request. An ordinary election is no outage.</summary>
internal enum Outage
{
    None,

    /// <summary>It reaches neither a leader nor a quorum.</summary>
    Isolated,

    /// <summary>It reaches a quorum, but has had no leader that hears it for longer than an election takes.</summary>
    NoLeader,

    /// <summary>Its disk has stalled, and it cannot go on following the leader in memory.</summary>
    Backlog,

    /// <summary>It has a leader, and has not applied what that leader committed seconds ago.</summary>
    Lagging,

    /// <summary>Its disk is full, while a quorum has space.</summary>
    FullDisk,

    /// <inheritdoc cref="ServingState.Replaying"/>
    Replaying,

    /// <inheritdoc cref="ServingState.Recovering"/>
    Recovering,

    /// <inheritdoc cref="ServingState.CatchingUp"/>
    CatchingUp,

    /// <summary>It is no longer a member, and will soon stop.</summary>
    Removed,
}
