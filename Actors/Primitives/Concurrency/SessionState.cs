namespace ActorEtcd.Concurrency;

/// <summary>Whether a session is active, or why it ended. An ended session never becomes active again.</summary>
internal enum SessionState
{
    Active,

    /// <summary>Its owner closed it.</summary>
    Closed,

    /// <summary>No renewal succeeded before the deadline. The lease exists for at least the safety margin after it.</summary>
    TimedOut,

    /// <summary>The lease or the held key is gone. There may already be a new holder.</summary>
    Revoked,

    /// <summary>Its host stopped, for example the actor system.</summary>
    Stopped,
}
