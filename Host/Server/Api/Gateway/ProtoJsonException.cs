namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>The request body is not valid JSON for the expected message type.</summary>
internal sealed class ProtoJsonException(string message, Exception? inner = null) : Exception(message, inner);
