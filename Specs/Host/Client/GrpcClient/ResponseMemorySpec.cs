using System.Threading.Channels;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Support;
using Xunit;
using StatusCode = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Host.Client.GrpcClient;

public sealed class ResponseMemorySpec
{
    private const int Window = 64 << 10;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> Echo =
        GrpcMethod.Encoded("spec.Echo", "Echo", static bytes => bytes.ToArray(), adopt: static bytes => bytes);

    private readonly GrantedByHand _memory = new();

    [Theory]
    [InlineData(Window + 1)]
    [InlineData(3_000_000)]
    public async Task Response_that_waits_for_memory_delays_no_other_call_and_arrives_whole(int size)
    {
        await using EchoServer server = await EchoServer.StartAsync();
        await using GrpcChannel channel = await ConnectAsync(server);
        byte[] message = new byte[size];
        new Random(size).NextBytes(message);

        Task<byte[]> waiting = channel.UnaryAsync(Echo, message).AsTask();
        TaskCompletionSource grant = await _memory.NextAsync();
        for (int other = 0; other < 20; other++)
        {
            Assert.Equal(Window, (await channel.UnaryAsync(Echo, new byte[Window], Within)).Length);
        }

        Assert.False(waiting.IsCompleted);
        grant.SetResult();
        Assert.Equal(message, await waiting.WaitAsync(Within));
    }

    [Theory]
    [Seeds(3)]
    public async Task Streamed_messages_of_any_sizes_arrive_in_order_whenever_their_memory_is_granted(int seed)
    {
        var random = new Random(seed);
        int[] sizes = [0, 9, 30_000, Window - 5, Window - 4, Window, Window + 1, 2 * Window, 900_000];
        byte[][] messages = [.. random.GetItems(sizes, 60).Select(size => random.GetItems<byte>([1, 2, 3], size))];
        await using EchoServer server = await EchoServer.StartAsync();
        await using GrpcChannel channel = await ConnectAsync(server);
        await using var call = channel.Duplex(Echo, Within);
        Task writing = Task.Run(async () =>
        {
            foreach (byte[] message in messages)
            {
                await call.WriteAsync(message);
            }
        });

        foreach (byte[] message in messages)
        {
            if (message.Length > Window)
            {
                (await _memory.NextAsync()).SetResult();
            }

            Assert.Equal(message, await call.ReadAsync());
        }

        await writing;
    }

    [Fact]
    public async Task Refusal_of_memory_fails_that_call_only()
    {
        await using EchoServer server = await EchoServer.StartAsync();
        await using GrpcChannel channel = await ConnectAsync(server);

        Task<byte[]> waiting = channel.UnaryAsync(Echo, new byte[2 * Window]).AsTask();
        (await _memory.NextAsync()).SetException(new GrpcCallException(StatusCode.ResourceExhausted, "no room"));

        Assert.Equal("no room", (await Assert.ThrowsAsync<GrpcCallException>(() => waiting.WaitAsync(Within))).Detail);
        Assert.Equal(new byte[] { 1 }, await channel.UnaryAsync(Echo, new byte[] { 1 }));
    }

    private Task<GrpcChannel> ConnectAsync(EchoServer server)
        => GrpcChannel.ConnectAsync("127.0.0.1", server.Port, new() { StreamWindowBytes = Window, Memory = _memory });

    private sealed class GrantedByHand : ResponseMemory
    {
        private readonly Channel<TaskCompletionSource> _asked = Channel.CreateUnbounded<TaskCompletionSource>();

        public Task<TaskCompletionSource> NextAsync() => _asked.Reader.ReadAsync().AsTask().WaitAsync(Within);

        public override async ValueTask<byte[]> TakeAsync(int length, Func<bool> hasCallEnded)
        {
            var grant = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _asked.Writer.TryWrite(grant);
            await grant.Task;
            return new byte[length];
        }
    }
}
