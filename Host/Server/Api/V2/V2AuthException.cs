namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>A failed v2 user or role operation, with etcd's HTTP status and message.</summary>
internal sealed class V2AuthException(int status, string message) : Exception("auth: " + message)
{
    public int Status { get; } = status;
}
