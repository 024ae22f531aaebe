using ActorEtcd.V2;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>The v2 store returned an unexpected error during a user or role operation.</summary>
internal sealed class V2StoreException(V2Error error) : Exception(error.Message)
{
    public V2Error Error { get; } = error;
}
