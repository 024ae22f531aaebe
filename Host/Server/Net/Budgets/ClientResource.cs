namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>What clients consume on a member.</summary>
internal enum ClientResource
{
    Connections,

    /// <summary>Calls and HTTP requests in progress.</summary>
    Streams,

    Watchers,

    /// <summary>Memory for requests and responses.</summary>
    BufferedBytes,
}
