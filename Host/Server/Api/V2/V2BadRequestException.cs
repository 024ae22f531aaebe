namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>An invalid v2 user, role or member request. Reported as HTTP 400 with etcd's message.</summary>
internal sealed class V2BadRequestException(string message) : Exception(message);
