using ActorEtcd.Host.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Services;
using ActorEtcd.Specs.Host.GrpcProxy;
using ActorEtcd.Specs.TestKit;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Services;

[Trait("Category", "Processes")]
public sealed class UnreadAnswersSpec
{
    private const int Requests = 3 * UnreadAnswers.CountMax;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>No event tells that a writer is held up for good.</summary>
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_that_asks_and_does_not_read_has_to_wait_and_then_gets_every_answer(bool isProxied)
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        await using ProxyProcess? proxy = isProxied ? await ProxyProcess.StartAsync(ServerKind.ActorEtcd, server.Process.Endpoint) : null;
        await using EtcdChannel channel = await (proxy?.ConnectAsync() ?? server.Process.ConnectAsync());
        await using EtcdStream<WatchRequest, WatchResponse> watch = channel.Duplex(EtcdMethods.Watch);

        // An empty range is refused, so nothing stays but the answer. Of long requests, few fit into the stream's window.
        var key = ByteString.CopyFrom(new byte[100]);
        int written = 0;
        Task writing = Task.Run(async () =>
        {
            for (; written < Requests; Interlocked.Increment(ref written))
            {
                await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key, RangeEnd = key } });
            }
        });
        await Poll.UntilAsync("the writer to stand still", Patience, async () =>
        {
            int before = Volatile.Read(ref written);
            await Task.Delay(StuckAfter);
            return before >= UnreadAnswers.CountMax && before == Volatile.Read(ref written);
        });

        Assert.False(writing.IsCompleted, $"{written} requests were taken");
        await channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = key }, Patience);
        for (int read = 0; read < Requests; read++)
        {
            Assert.True((await watch.ReadAsync().WaitAsync(Patience)).Canceled);
        }

        await writing.WaitAsync(Patience);
    }

    [Fact]
    public async Task Wait_for_room_ends_when_nobody_sends_any_more()
    {
        var answers = new UnreadAnswers();
        var sending = new TaskCompletionSource();
        for (int count = 0; count < UnreadAnswers.CountMax; count++)
        {
            answers.Add();
        }

        Task room = answers.WaitForRoomAsync(sending.Task);
        Assert.False(room.IsCompleted);

        sending.SetResult();

        await room.WaitAsync(Patience);
    }
}
