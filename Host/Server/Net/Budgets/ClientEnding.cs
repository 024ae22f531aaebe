namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>Why a member ended a client's stream or connection.</summary>
internal enum ClientEnding
{
    /// <summary>The connection held the most when the buffer budget was exceeded.</summary>
    Evicted,

    /// <summary>The client did not complete a request or read a response in time.</summary>
    Timeout,

    /// <summary>The connection was unused while connections were scarce.</summary>
    Idle,
}
