namespace ActorEtcd.Host.Server.Discovery;

/// <summary>A transient failure of the discovery service. The request can be retried.</summary>
internal sealed class RegistryUnavailableException(string message, Exception? inner = null) : Exception(message, inner);
