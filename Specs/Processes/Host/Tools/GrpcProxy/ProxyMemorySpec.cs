using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using Google.Protobuf;
using Xunit;
using StatusCode = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

public sealed class ProxyMemorySpec
{
    private const int ListMiB = 20, Lists = 16;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);
    private static readonly ByteString OneMiB = ByteString.CopyFrom(new byte[1 << 20]);

    [Fact]
    public async Task Lists_that_exceed_the_heap_together_take_turns_and_one_that_does_alone_fails_by_itself()
    {
        await using GrpcTestServer member = await GrpcTestServer.StartAsync(methods => methods.Unary(
            EtcdMethods.Kv, "Range", RangeRequest.Parser, (request, _) => ValueTask.FromResult(ListOf(request.Limit))));
        await using ProxyProcess proxy = await ProxyProcess.StartAsync(
            SmallHeapCluster.Environment, $"{member.EndPoint}");
        await using GrpcChannel client = await GrpcChannel.ConnectAsync(
            "127.0.0.1", proxy.Port, new() { ConnectTimeout = Within });

        var refusal = await Assert.ThrowsAsync<GrpcCallException>(() => CountAsync(200));
        int[] counts = await Task.WhenAll(Enumerable.Range(0, Lists).Select(_ => CountAsync(ListMiB)));

        Assert.Equal(StatusCode.ResourceExhausted, refusal.Code);
        Assert.Contains("too large for the gRPC proxy", refusal.Detail, StringComparison.Ordinal);
        Assert.Equal(Enumerable.Repeat(ListMiB, Lists), counts);

        async Task<int> CountAsync(int limit) =>
            (await client.UnaryAsync(EtcdMethods.Range, new RangeRequest { Limit = limit }, Within)).Kvs.Count;
    }

    [Fact]
    public async Task Large_revision_reaches_many_watchers_and_one_that_cannot_fit_cancels_its_watcher()
    {
        await using GrpcTestServer member = await GrpcTestServer.StartAsync(methods => methods
            .Unary(EtcdMethods.Kv, "Range", RangeRequest.Parser, (_, _) => ValueTask.FromResult(ListOf(0)))
            .BidiStream(EtcdMethods.WatchService, "Watch", WatchRequest.Parser, async (requests, call) =>
            {
                while (await requests.MoveNextAsync())
                {
                    var header = new ResponseHeader { Revision = 1 };
                    await call.RespondAndFlushAsync(new WatchResponse { Header = header, Created = true });
                    var previous = requests.Current.CreateRequest.PrevKv ? OneMiB : ByteString.Empty;
                    await call.RespondAndFlushAsync(ChangesOf(previous));
                }
            }));
        await using ProxyProcess proxy = await ProxyProcess.StartAsync(
            SmallHeapCluster.Environment, $"{member.EndPoint}");

        var refused = await WatchAsync(withPrevKv: true);
        var served = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => WatchAsync(withPrevKv: false)));

        Assert.Contains("too large for the gRPC proxy", refused.CancelReason, StringComparison.Ordinal);
        Assert.All(served, static response => Assert.Equal(ChangesOf(ByteString.Empty).Events, response.Events));

        async Task<WatchResponse> WatchAsync(bool withPrevKv)
        {
            await using GrpcChannel client = await GrpcChannel.ConnectAsync(
                "127.0.0.1", proxy.Port, new() { ConnectTimeout = Within });
            await using var watch = client.Duplex(EtcdMethods.Watch, Within);
            var key = ByteString.CopyFromUtf8("k");
            await watch.WriteAsync(new() { CreateRequest = new() { Key = key, PrevKv = withPrevKv } });
            Assert.True((await watch.ReadAsync()).Created);
            return await watch.ReadAsync();
        }
    }

    /// <summary>One revision of 128 values of 64 KiB.</summary>
    private static WatchResponse ChangesOf(ByteString previous)
    {
        var change = new ActorEtcd.Host.Protos.Mvccpb.Event
        {
            Kv = new() { ModRevision = 2, Value = ByteString.CopyFrom(new byte[64 << 10]) },
            PrevKv = previous.IsEmpty ? null : new() { Value = previous },
        };
        return new() { Header = new() { Revision = 2 }, Events = { Enumerable.Repeat(change, 128) } };
    }

    private static RangeResponse ListOf(long mebibytes)
    {
        var response = new RangeResponse { Header = new() { Revision = 1 } };
        while (response.Kvs.Count < mebibytes)
        {
            response.Kvs.Add(new ActorEtcd.Host.Protos.Mvccpb.KeyValue { Value = OneMiB });
        }

        return response;
    }
}
