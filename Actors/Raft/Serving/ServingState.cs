using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft.Serving;

/// <summary>Whether a member takes client requests, or what it waits for.</summary>
internal enum ServingState
{
    /// <summary>It has not yet applied the committed log that it started with.</summary>
    Replaying,

    /// <summary>It has lost data, and <see cref="LogRecovery"/> has not restored all of it yet.</summary>
    Recovering,

    /// <summary>Its data directory has never held the cluster's data, and needs a leader to get it.</summary>
    CatchingUp,

    Serving,
}
