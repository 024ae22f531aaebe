using System.Text;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using Microsoft.AspNetCore.WebUtilities;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// Maps gRPC errors to HTTP responses for the emulated etcd version. etcd 3.6 moved to grpc-gateway v2; in that format, the fields that
/// older clients expect are included too.
/// </summary>
internal sealed class GatewayErrors(Version version)
{
    private static readonly Version GatewayV2Since = new(3, 6);
    private static readonly Version CodeBeforeMessage = new(3, 5);

    /// <summary>Whether the version uses grpc-gateway v2, which responds in JSON even to an unknown path.</summary>
    public bool IsGatewayV2 => version >= GatewayV2Since;

    /// <summary>
    /// Returns the HTTP status for a gRPC code. FailedPrecondition is 412 in distribution builds of etcd 3.4, and 400 from 3.5 on.
    /// </summary>
    public int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.OK => 200,
        StatusCode.Canceled => version >= GatewayV2Since ? 499 : 408,
        StatusCode.FailedPrecondition => version >= CodeBeforeMessage ? 400 : 412,
        StatusCode.InvalidArgument or StatusCode.OutOfRange => 400,
        StatusCode.DeadlineExceeded => 504,
        StatusCode.NotFound => 404,
        StatusCode.AlreadyExists or StatusCode.Aborted => 409,
        StatusCode.PermissionDenied => 403,
        StatusCode.Unauthenticated => 401,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable => 503,
        _ => 500,
    };

    /// <summary>The body of a call that failed.</summary>
    public byte[] Body(GrpcStatus status)
    {
        var code = (int)status.Code;
        var message = Quote(status.Message);
        string text;
        if (version >= GatewayV2Since)
        {
            text = $$"""{"code":{{code}},"message":{{message}},"details":[],"error":{{message}}}""";
        }
        else
        {
            text = version >= CodeBeforeMessage
                ? $$"""{"error":{{message}},"code":{{code}},"message":{{message}}}"""
                : $$"""{"error":{{message}},"message":{{message}},"code":{{code}}}""";
        }

        return Encoding.UTF8.GetBytes(text);
    }

    /// <summary>The last line of a stream that failed.</summary>
    public byte[] StreamLine(GrpcStatus status)
    {
        var http = HttpStatusOf(status.Code);
        var message = Quote(status.Message);
        var reason = Quote(ReasonPhrases.GetReasonPhrase(http));
        var code = (int)status.Code;
        var text = version >= GatewayV2Since
            ? $$$"""{"error":{"code":{{{code}}},"message":{{{message}}},"details":[],"grpc_code":{{{code}}},"http_code":{{{http}}},"http_status":{{{reason}}}}}"""
            : $$$"""{"error":{"grpc_code":{{{code}}},"http_code":{{{http}}},"message":{{{message}}},"http_status":{{{reason}}}}}""";
        return Encoding.UTF8.GetBytes(text + "\n");
    }

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text, GatewayJson.Encoder)}\"";
}
