#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// Published on the event stream when the embedded node has failed. The application can call <see cref="Etcd.RestartAsync()"/>, shut
/// down, or continue without the store.
/// </summary>
public sealed record EtcdNodeFailed(string Reason);
