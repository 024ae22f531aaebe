using ActorEtcd.Client;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>Names the user of a call for accounting. It grants nothing, never waits and does not extend the life of a token.</summary>
internal static class CallUsers
{
    /// <summary>Empty if auth is disabled, or the call has no valid credentials.</summary>
    public static string Of(EtcdNode node, GrpcCall call)
    {
        var auth = node.Auth;
        if (!auth.IsEnabled)
        {
            return string.Empty;
        }

        var (token, commonName) = CallCredentials.IdentityOf(call);
        var tokens = node.Settings.AuthTokens;
        var user = token is null ? commonName
            : tokens is SimpleTokens simple ? simple.OwnerOf(token)
            : tokens.Find(token, auth.Revision)?.User;
        return user ?? string.Empty;
    }
}
