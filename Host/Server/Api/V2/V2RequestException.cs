using ActorEtcd.V2;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>An invalid <c>/v2/keys</c> request.</summary>
internal sealed class V2RequestException(V2ErrorCode code, string cause) : Exception(cause)
{
    public V2Error Error { get; } = new(code, cause, 0);
}
