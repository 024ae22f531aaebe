namespace ActorEtcd.Host.Api.Backends;

/// <summary>What only a node in this process can do.</summary>
internal interface IEmbeddedBackend : IEtcdBackend
{
    Task RestartAsync();

    /// <summary>Completes with the reason when the node has failed, which it may have already.</summary>
    Task<string> FailureAsync();

    /// <summary>Whether the node is this member, and has failed because the cluster removed it.</summary>
    bool WasRemovedAs(MemberId id);
}
