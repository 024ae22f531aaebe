using System.Security.Cryptography;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>Grpc.Net.Client, which shares no code with our client, against a server and the proxy.</summary>
public sealed class GrpcNetClientSpec(GrpcProxySpec.Stage stage) : IClassFixture<GrpcProxySpec.Stage>
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    private static readonly Method<RangeRequest, RangeResponse> Range = MethodOf<RangeRequest, RangeResponse>(MethodType.Unary, "KV", "Range");
    private static readonly Method<PutRequest, PutResponse> Put = MethodOf<PutRequest, PutResponse>(MethodType.Unary, "KV", "Put");

    private static readonly Method<WatchRequest, WatchResponse> Watch =
        MethodOf<WatchRequest, WatchResponse>(MethodType.DuplexStreaming, "Watch", "Watch");

    private static readonly Method<SnapshotRequest, SnapshotResponse> Snapshot =
        MethodOf<SnapshotRequest, SnapshotResponse>(MethodType.ServerStreaming, "Maintenance", "Snapshot");

    [Theory]
    [InlineData(false, "identity")]
    [InlineData(false, "gzip")]
    [InlineData(true, "identity")]
    [InlineData(true, "gzip")]
    public async Task Value_comes_back_as_it_was_put(bool behindProxy, string encoding)
    {
        using GrpcChannel channel = Connect(behindProxy);
        CallInvoker calls = channel.CreateCallInvoker();
        ByteString key = ByteString.CopyFromUtf8($"{behindProxy}/{encoding}");
        ByteString value = ByteString.CopyFrom(Enumerable.Range(0, 300_000).Select(static i => (byte)(i / 1000)).ToArray());
        var options = new CallOptions(new Metadata { { "grpc-internal-encoding-request", encoding } });

        PutResponse put = await calls.AsyncUnaryCall(Put, null, options, new PutRequest { Key = key, Value = value });
        RangeResponse range = await calls.AsyncUnaryCall(Range, null, options, new RangeRequest { Key = key });

        Assert.Equal(value, Assert.Single(range.Kvs).Value);
        Assert.Equal(put.Header.Revision, range.Kvs[0].ModRevision);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refusal_comes_with_its_code_and_reason(bool behindProxy)
    {
        using GrpcChannel channel = Connect(behindProxy);

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await channel.CreateCallInvoker().AsyncUnaryCall(Put, null, default, new PutRequest()));

        Assert.Equal((StatusCode.InvalidArgument, "etcdserver: key is not provided"), (refusal.StatusCode, refusal.Status.Detail));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Watch_reports_events_and_is_gone_at_the_server_with_its_client(bool behindProxy)
    {
        using GrpcChannel channel = Connect(behindProxy);
        CallInvoker calls = channel.CreateCallInvoker();
        ByteString key = ByteString.CopyFromUtf8($"{behindProxy}/watched");
        using (AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch = calls.AsyncDuplexStreamingCall(Watch, null, default))
        {
            await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } });
            Assert.True((await NextAsync(watch)).Created);
            await calls.AsyncUnaryCall(Put, null, default, new PutRequest { Key = key, Value = key });
            Assert.Equal(key, Assert.Single((await NextAsync(watch)).Events).Kv.Value);
            Assert.True(await WatchersAsync() > stage.Watchers);
        }

        await Poll.UntilAsync("no watcher more at the server", Within, async () => await WatchersAsync() == stage.Watchers);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Snapshot_is_forwarded_completely(bool behindProxy)
    {
        using GrpcChannel channel = Connect(behindProxy);
        using AsyncServerStreamingCall<SnapshotResponse> snapshot =
            channel.CreateCallInvoker().AsyncServerStreamingCall(Snapshot, null, default, new SnapshotRequest());
        var parts = new List<SnapshotResponse>();
        await foreach (SnapshotResponse part in snapshot.ResponseStream.ReadAllAsync())
        {
            parts.Add(part);
        }

        byte[] content = [.. parts[..^1].SelectMany(static part => part.Blob)];
        Assert.Equal(SHA256.HashData(content), parts[^1].Blob.ToByteArray());
        Assert.Equal(StatusCode.OK, snapshot.GetStatus().StatusCode);
    }

    private static async Task<WatchResponse> NextAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> watch)
    {
        Assert.True(await watch.ResponseStream.MoveNext().WaitAsync(Within));
        return watch.ResponseStream.Current;
    }

    private static Method<TRequest, TResponse> MethodOf<TRequest, TResponse>(MethodType type, string service, string name)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        => new(type, "etcdserverpb." + service, name, MarshallerOf<TRequest>(), MarshallerOf<TResponse>());

    private static Marshaller<T> MarshallerOf<T>()
        where T : class, IMessage<T>, new()
        => Marshallers.Create(static message => message.ToByteArray(), new MessageParser<T>(static () => new T()).ParseFrom);

    private GrpcChannel Connect(bool behindProxy)
        => GrpcChannel.ForAddress($"http://{(behindProxy ? stage.Proxy.Endpoint : stage.Server.Process.Endpoint)}");

    private Task<double> WatchersAsync()
        => ProxyProcess.MetricAsync(stage.Server.Process.Endpoint, "/metrics", "etcd_debugging_mvcc_watcher_total");
}
