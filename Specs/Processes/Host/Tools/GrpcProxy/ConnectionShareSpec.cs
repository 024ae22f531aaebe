using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>The calls that a proxy makes to check a watch or a renewal count for the client's connection.</summary>
public sealed class ConnectionShareSpec
{
    /// <summary>A sixteenth of the streams that a heap of 256 MiB allows.</summary>
    private const int Share = 256;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _probes;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Probes_beyond_the_share_of_their_connection_wait_in_the_proxy(bool isWatch)
    {
        var header = new ResponseHeader { Revision = 1 };
        await using GrpcTestServer member = await GrpcTestServer.StartAsync(methods => methods
            .Unary(EtcdMethods.Kv, "Range", RangeRequest.Parser, (request, _) => request.Key.ToStringUtf8() == "app/held"
                ? HoldAsync(new RangeResponse { Header = header })
                : ValueTask.FromResult(new RangeResponse { Header = header }))
            .Unary(EtcdMethods.LeaseService, "LeaseTimeToLive", LeaseTimeToLiveRequest.Parser, (_, _) => HoldAsync(
                new LeaseTimeToLiveResponse { Header = header, TTL = 60, Keys = { ByteString.CopyFromUtf8("foreign") } })));
        await using ProxyProcess proxy = await ProxyProcess.StartAsync(SmallHeapCluster.Environment, $"{member.EndPoint}", "--namespace", "app/");
        await using GrpcChannel heavy = await GrpcChannel.ConnectAsync("127.0.0.1", proxy.Port, new() { ConnectTimeout = Within });

        var watch = new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8("held") } };
        Task[] streams =
        [
            .. Enumerable.Range(1, 2 * Share).Select(lease => isWatch
                ? AskAsync(heavy.Duplex(EtcdMethods.Watch), watch)
                : AskAsync(heavy.Duplex(EtcdMethods.LeaseKeepAlive), new LeaseKeepAliveRequest { ID = lease })),
        ];
        await Poll.UntilAsync("the share to be used", Within, () => Task.FromResult(Volatile.Read(ref _probes) >= Share));

        // This read follows the streams over both connections.
        await heavy.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("other") }, Within);
        int held = Volatile.Read(ref _probes);
        _released.SetResult();

        Assert.Equal(Share, held);
        await Task.WhenAll(streams).WaitAsync(Within);
    }

    private static async Task AskAsync<TRequest, TResponse>(DuplexCall<TRequest, TResponse> stream, TRequest request)
    {
        await stream.WriteAsync(request);
        await stream.ReadAsync();
    }

    private async ValueTask<T> HoldAsync<T>(T response)
    {
        Interlocked.Increment(ref _probes);
        await _released.Task;
        return response;
    }
}
