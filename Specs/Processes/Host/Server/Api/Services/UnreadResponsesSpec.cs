using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

public sealed class UnreadResponsesSpec
{
    private const int Requests = 3 * UnreadResponses.CountMax;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_that_asks_and_does_not_read_has_to_wait_and_then_gets_every_response(bool isProxied)
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        await using ProxyProcess? proxy = isProxied ? await ProxyProcess.StartAsync(ServerKind.ActorEtcd, server.Process.Endpoint) : null;
        await using EtcdChannel channel = await (proxy?.ConnectAsync() ?? server.Process.ConnectAsync());
        await using EtcdStream<WatchRequest, WatchResponse> watch = channel.Duplex(EtcdMethods.Watch);
        await using EtcdStream<WatchRequest, WatchResponse> other = channel.Duplex(EtcdMethods.Watch);

        await AskAsync(watch, UnreadResponses.CountMax).WaitAsync(WaitTimeout);
        Task asking = AskAsync(watch, Requests - UnreadResponses.CountMax);

        // Another stream on the same connection, whose responses are read, is not blocked.
        await Task.WhenAll(AskAsync(other, Requests), ReadAllAsync(other)).WaitAsync(WaitTimeout);
        Assert.False(asking.IsCompleted, "all requests were taken");
        await Task.WhenAll(asking, ReadAllAsync(watch)).WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task Wait_for_capacity_ends_when_the_sender_stops()
    {
        var unread = new UnreadResponses();
        var sending = new TaskCompletionSource();
        for (int count = 0; count < UnreadResponses.CountMax; count++)
        {
            unread.Add();
        }

        Task capacity = unread.WaitForCapacityAsync(sending.Task);
        Assert.False(capacity.IsCompleted);

        sending.SetResult();

        await capacity.WaitAsync(WaitTimeout);
    }

    // An empty range is rejected, so only the response is retained. Long keys limit how many requests fit in the stream window.
    private static Task AskAsync(EtcdStream<WatchRequest, WatchResponse> watch, int requests) => Task.Run(async () =>
    {
        var key = ByteString.CopyFrom(new byte[100]);
        for (int count = 0; count < requests; count++)
        {
            await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key, RangeEnd = key } });
        }
    });

    private static Task ReadAllAsync(EtcdStream<WatchRequest, WatchResponse> watch) => Task.Run(async () =>
    {
        for (int count = 0; count < Requests; count++)
        {
            Assert.True((await watch.ReadAsync()).Canceled);
        }
    });
}
