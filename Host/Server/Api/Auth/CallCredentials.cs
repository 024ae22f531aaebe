using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>Extracts a call's credentials: the token in its metadata, or the common name of the client certificate.</summary>
internal static class CallCredentials
{
    private const string TokenName = "token";
    private const string TokenNameOfGateways = "authorization";
    private const string BearerPrefix = "Bearer ";

    public static Credentials Of(GrpcCall call) => IdentityOf(call) with { Caller = call.Caller };

    /// <summary>Without the <see cref="Caller"/>, which only writes and renewals need. It allocates nothing.</summary>
    public static Credentials IdentityOf(GrpcCall call) => new(TokenOf(call), call.VerifiedClientName);

    private static string? TokenOf(GrpcCall call)
    {
        var headers = call.RequestHeaders;
        if (!headers.TryGetValue(TokenName, out var values) && !headers.TryGetValue(TokenNameOfGateways, out values))
        {
            return null;
        }

        var token = values.Count > 0 ? values[0] ?? string.Empty : string.Empty;
        return token.StartsWith(BearerPrefix, StringComparison.Ordinal) ? token[BearerPrefix.Length..] : token;
    }
}
