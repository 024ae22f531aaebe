namespace ActorEtcd.Raft.Recovery;

/// <summary>What a member does about a message. With any verdict but the first, Raft's rules do not see it.</summary>
internal enum PeerVerdict
{
    Handle,

    /// <summary>Nothing is decided. The sender will send again.</summary>
    Drop,

    /// <summary>Reports a sender that cannot be a member.</summary>
    Ignore,

    /// <summary>Asks for the summary of the sender's log.</summary>
    Ask,

    /// <summary>Shows the sender that it has lost data.</summary>
    RejectIncarnation,

    /// <summary>Shows the sender that the histories differ.</summary>
    RejectHistory,

    /// <summary>Ignores the sender from now on, also after a restart.</summary>
    Dismiss,

    /// <summary>Also stops following it.</summary>
    DismissLeader,

    /// <summary>Begins <see cref="LogRecovery"/>.</summary>
    Recover,

    /// <summary>Stops with the data unchanged. Only the operator knows which history is wanted.</summary>
    Stop,

    /// <summary>The same, for a leader of another history.</summary>
    StopForLeader,

    /// <summary>Also marks the directory: a restarted sole voter would take writes until a peer connects.</summary>
    StopAsFork,
}
