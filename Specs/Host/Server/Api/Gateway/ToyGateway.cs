using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.Specs.Host.Server.Api.Gateway;

/// <summary>
/// A JSON gateway in front of three fake methods: a put that echoes its metadata, a keep-alive that accepts any non-negative lease ID,
/// and a watch that responds to each message and stays open.
/// </summary>
internal static class ToyGateway
{
    /// <summary>Starts a server that reports the given version; <paramref name="ended"/> completes when a watch closes.</summary>
    public static Task<GrpcTestServer> StartAsync(string version, TaskCompletionSource? ended = null)
    {
        GrpcMethodTable methods = null!;
        return GrpcTestServer.StartAsync(
            table =>
            {
                methods = table;
                table
                    .Unary("etcdserverpb.KV", "Put", PutRequest.Parser, Put)
                    .BidiStream("etcdserverpb.Lease", "LeaseKeepAlive", LeaseKeepAliveRequest.Parser, KeepAliveAsync)
                    .BidiStream("etcdserverpb.Watch", "Watch", WatchRequest.Parser, (requests, call) => WatchAsync(requests, call, ended));
            },
            routes: router => new JsonGateway(methods, new GrpcOptions(), version, NullLoggerFactory.Instance).Map(router));
    }

    private static ValueTask<PutResponse> Put(PutRequest request, GrpcCall call)
    {
        if (request.Key.IsEmpty)
        {
            throw EtcdErrors.EmptyKey.ToException();
        }

        var response = new PutResponse();
        if (request.PrevKv)
        {
            string said = $"{call.Metadata("authorization")} {call.Metadata("token")} {call.Metadata("extra")}".TrimEnd();
            response.PrevKv = new() { Key = request.Key, Value = Google.Protobuf.ByteString.CopyFromUtf8(said) };
        }

        return ValueTask.FromResult(response);
    }

    private static async ValueTask KeepAliveAsync(GrpcRequestStream<LeaseKeepAliveRequest> requests, GrpcCall call)
    {
        while (await requests.MoveNextAsync())
        {
            if (requests.Current.ID < 0)
            {
                throw EtcdErrors.LeaseNotFound.ToException();
            }

            await call.RespondAndFlushAsync(new LeaseKeepAliveResponse { ID = requests.Current.ID });
        }
    }

    private static async ValueTask WatchAsync(
        GrpcRequestStream<WatchRequest> requests, GrpcCall call, TaskCompletionSource? ended)
    {
        try
        {
            while (await requests.MoveNextAsync())
            {
                bool created = requests.Current.RequestUnionCase == WatchRequest.RequestUnionOneofCase.CreateRequest;
                await call.RespondAndFlushAsync(new WatchResponse { Created = created, WatchId = created ? 0 : -1 });
            }

            await new TaskCompletionSource().Task.WaitAsync(call.CancellationToken);
        }
        finally
        {
            ended?.TrySetResult();
        }
    }
}
