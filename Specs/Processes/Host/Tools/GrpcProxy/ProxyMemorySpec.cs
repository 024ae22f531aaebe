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
