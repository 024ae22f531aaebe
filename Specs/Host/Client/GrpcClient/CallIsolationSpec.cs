using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;
using RawCall = ActorEtcd.Host.Client.GrpcClient.GrpcMethod<System.ReadOnlyMemory<byte>, byte[]>;
using StatusCode = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Host.Client.GrpcClient;

/// <summary>A call that cannot be sent fails alone.</summary>
public sealed class CallIsolationSpec(ITestOutputHelper output)
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);
    private static readonly RawCall Echo = EchoOf("spec");
    private static readonly ReadOnlyMemory<byte> Message = "hello"u8.ToArray();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Random_headers_leave_the_other_calls_working(bool waitsForStream)
    {
        int seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var headers = new RandomHeaders(new Random(seed));
        await using EchoServer server = await EchoServer.StartAsync();
        await using GrpcChannel channel = await GrpcChannel.ConnectAsync("127.0.0.1", server.Port, new() { ConnectTimeout = Within });
        await using var innocent = channel.Duplex(Echo);
        HashSet<StatusCode> outcomes = [];
        for (int step = 0; step < 300; step++)
        {
            var blockers = Enumerable.Range(1, waitsForStream ? EchoServer.StreamsMax - 1 : 0).Select(_ => channel.Duplex(Echo)).ToList();
            (string service, var metadata) = headers.NextUnchecked();
            TimeSpan? deadline = headers.Pick<TimeSpan?>([null, Within, TimeSpan.FromDays(2), TimeSpan.MaxValue]);
            Task<StatusCode> outcome = OutcomeAsync(channel, EchoOf(service), deadline, metadata);
            foreach (var blocker in blockers)
            {
                blocker.CompleteRequests();
                Assert.False((await blocker.TryReadAsync().AsTask().WaitAsync(Within)).HasValue);
            }

            outcomes.Add(await outcome.WaitAsync(Within));
            await innocent.WriteAsync(Message);
            Assert.Equal(Message.ToArray(), await innocent.ReadAsync().AsTask().WaitAsync(Within));
        }

        Assert.Superset(new HashSet<StatusCode> { StatusCode.OK, StatusCode.ResourceExhausted, StatusCode.InvalidArgument }, outcomes);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(10)]
    [InlineData(100_000)]
    public async Task Request_that_fails_to_serialize_takes_no_stream(int size)
    {
        var broken = new RawCall("/broken/Echo", _ => size >= 0 ? size : throw new FormatException(), static (_, _) => throw new FormatException(), static _ => []);
        await using EchoServer server = await EchoServer.StartAsync();
        await using GrpcChannel channel = await GrpcChannel.ConnectAsync("127.0.0.1", server.Port, new() { ConnectTimeout = Within });
        for (int count = 0; count < EchoServer.StreamsMax; count++)
        {
            await Assert.ThrowsAsync<FormatException>(async () => await channel.UnaryAsync(broken, Message));
            Assert.Throws<FormatException>(() => channel.ServerStreaming(broken, Message));
        }

        Assert.Equal(Message.ToArray(), await channel.UnaryAsync(Echo, Message, Within));
    }

    private static RawCall EchoOf(string service) => GrpcMethod.Encoded(service, "Echo", static bytes => bytes.ToArray());

    private static async Task<StatusCode> OutcomeAsync(GrpcChannel channel, RawCall method, TimeSpan? deadline, List<KeyValuePair<string, string>> metadata)
    {
        try
        {
            Assert.Equal(Message.ToArray(), await channel.UnaryAsync(method, Message, deadline, metadata: metadata.Count > 0 ? metadata : null));
            return StatusCode.OK;
        }
        catch (GrpcCallException failure)
        {
            return failure.Code;
        }
    }
}
