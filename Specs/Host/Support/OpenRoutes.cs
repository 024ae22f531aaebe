using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using Google.Protobuf;

namespace ActorEtcd.Specs.Host.Support;

/// <summary>Registers the toy handlers of specs by name, as routes that require nothing.</summary>
internal static class OpenRoutes
{
    public static HttpRouter Map(this HttpRouter router, string path, HttpHandler handler) => router.Map(new Route(path, Requirement.Nothing), handler);

    public static GrpcMethodTable Add(this GrpcMethodTable table, string service, string method, GrpcMethodType type, GrpcHandler handler)
        => table.Add(Rpc(service, method), type, handler);

    public static GrpcMethodTable Unary<TRequest, TResponse>(
        this GrpcMethodTable table, string service, string method, MessageParser<TRequest> parser, Func<TRequest, GrpcCall, ValueTask<TResponse>> handler)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse> => table.Unary(Rpc(service, method), parser, handler);

    public static GrpcMethodTable Unary<TRequest>(
        this GrpcMethodTable table, string service, string method, MessageParser<TRequest> parser, Func<TRequest, GrpcCall, ValueTask> handler)
        where TRequest : IMessage<TRequest> => table.Unary(Rpc(service, method), parser, handler);

    public static GrpcMethodTable ServerStream<TRequest>(
        this GrpcMethodTable table, string service, string method, MessageParser<TRequest> parser, Func<TRequest, GrpcCall, ValueTask> handler)
        where TRequest : IMessage<TRequest> => table.ServerStream(Rpc(service, method), parser, handler);

    public static GrpcMethodTable BidiStream<TRequest>(
        this GrpcMethodTable table, string service, string method, MessageParser<TRequest> parser, Func<GrpcRequestStream<TRequest>, GrpcCall, ValueTask> handler)
        where TRequest : IMessage<TRequest> => table.BidiStream(Rpc(service, method), parser, handler);

    public static GrpcMethodTable ClientStream<TRequest>(
        this GrpcMethodTable table, string service, string method, MessageParser<TRequest> parser, Func<GrpcRequestStream<TRequest>, GrpcCall, ValueTask> handler)
        where TRequest : IMessage<TRequest> => table.ClientStream(Rpc(service, method), parser, handler);

    private static RpcRoute Rpc(string service, string method)
        => Rpcs.Hash with { Path = $"/{service}/{method}", Requires = Requirement.Nothing };
}
