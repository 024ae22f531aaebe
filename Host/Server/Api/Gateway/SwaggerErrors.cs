using System.Collections.Immutable;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>The Swagger schemas of error responses, which depend on the grpc-gateway version.</summary>
internal sealed record SwaggerErrors(string Unary, string Stream, ImmutableArray<SwaggerErrors.Schema> Schemas)
{
    private static readonly Field Code = new("code", "integer", "int32");
    private static readonly Field Message = new("message", "string", null);
    private static readonly Field Details = new("details", "array", null);
    private static readonly Field Error = new("error", "string", null);

    /// <summary>etcd 3.6 and later: <c>google.rpc.Status</c> for both unary and streaming calls.</summary>
    public static readonly SwaggerErrors Status =
        new("googleRpcStatus", "googleRpcStatus", [new Schema("googleRpcStatus", [Code, Message, Details, Error])]);

    /// <summary>Before etcd 3.6: grpc-gateway's own error types.</summary>
    public static readonly SwaggerErrors Runtime = new(
        "runtimeError",
        "runtimeStreamError",
        [
            new Schema("runtimeError", [Error, Code, Message, Details]),
            new Schema(
                "runtimeStreamError",
                [
                    new Field("grpc_code", "integer", "int32"),
                    new Field("http_code", "integer", "int32"),
                    Message,
                    new Field("http_status", "string", null),
                    Details,
                ]),
        ]);

    /// <summary>A schema that has no protobuf descriptor.</summary>
    internal sealed record Schema(string Name, ImmutableArray<Field> Fields);

    /// <summary>A schema field. Array items are of type <c>protobufAny</c>.</summary>
    internal sealed record Field(string Name, string Type, string? Format);
}
