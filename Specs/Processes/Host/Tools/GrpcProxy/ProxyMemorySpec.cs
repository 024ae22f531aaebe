using System.Threading.Channels;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using Google.Protobuf;
using Xunit;
using Event = ActorEtcd.Host.Protos.Mvccpb.Event;
using KeyValue = ActorEtcd.Host.Protos.Mvccpb.KeyValue;
using StatusCode = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>A proxy with a heap of 256 MiB, before a member that repeats one pair as often as it is asked.</summary>
public sealed class ProxyMemorySpec
{
    private const string TooLarge = "too large for the gRPC proxy";
    private const int SmallPairs = 2_000_000;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);
    private static readonly ByteString Large = ByteString.CopyFromUtf8("large");
    private static readonly ByteString Small = ByteString.CopyFromUtf8("small");

    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> RangeStream =
        RawMethod.Of(EtcdMethods.Kv, "RangeStream");

    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> Watch =
        RawMethod.Of(EtcdMethods.WatchService, "Watch");

    private readonly Channel<int> _streamsBegun = Channel.CreateUnbounded<int>();

    [Fact]
    public Task Lists_that_exceed_the_heap_together_take_turns_and_one_that_does_alone_fails_by_itself()
        => WithProxyAsync([], async client =>
        {
            var refusal = await Assert.ThrowsAsync<GrpcCallException>(() => ListAsync(client, Large, 200));
            var lengths = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => ListAsync(client, Large, 20)));

            Assert.Equal(StatusCode.ResourceExhausted, refusal.Code);
            Assert.Contains(TooLarge, refusal.Detail, StringComparison.Ordinal);
            Assert.All(lengths, static length => Assert.Equal(ListOf(Large, 20).CalculateSize(), length));
        });

    [Fact]
    public Task Streamed_ranges_that_exceed_the_heap_together_take_turns() => WithProxyAsync([], async client =>
    {
        var counts = await Task.WhenAll(Enumerable.Range(0, 16).Select(async _ =>
        {
            await using var stream = client.ServerStreaming(RangeStream, RequestOf(Large, 20), Within);
            return await stream.ReadAllAsync().CountAsync();
        }));

        Assert.All(counts, static count => Assert.Equal(3, count));
    });

    [Fact]
    public Task Readers_that_have_stalled_give_way_to_a_list_that_waits() => WithProxyAsync([], async client =>
    {
        // The spec's client takes in the first piece. The proxy holds the second.
        await using var stalled = client.ServerStreaming(RangeStream, RequestOf(Large, 50), Within);
        await _streamsBegun.Reader.ReadAsync().AsTask().WaitAsync(Within);

        Assert.Equal(ListOf(Large, 100).CalculateSize(), await ListAsync(client, Large, 100));
    });

    [Fact]
    public Task Large_revision_gets_its_turn_while_others_keep_listing()
        => WithProxyAsync([], async client =>
        {
            using var watched = new CancellationTokenSource();
            var listing = Enumerable.Range(0, 12).Select(async _ =>
            {
                while (!watched.IsCancellationRequested)
                {
                    await ListAsync(client, Large, 20);
                }
            }).ToArray();

            await ListAsync(client, Large, 20);
            var revision = WatchAsync(client, Large, 100);
            await Task.WhenAny([revision, .. listing]);
            await watched.CancelAsync();

            await Task.WhenAll(listing);
            Assert.Equal(ChangesOf(Large, 100).CalculateSize(), (await revision).Length);
        });

    [Theory]
    [InlineData("")]
    [InlineData("app/")]
    public Task Millions_of_small_pairs_take_only_their_encoded_size(string prefix)
        => WithProxyAsync([$"--namespace={prefix}"], async client =>
        {
            var listed = await ListAsync(client, Small, SmallPairs);
            var watched = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => WatchAsync(client, Small, SmallPairs)));

            Assert.Equal(ListOf(Small, SmallPairs).CalculateSize(), listed);
            Assert.All(watched, static one => Assert.Equal(ChangesOf(Small, SmallPairs).CalculateSize(), one.Length));
        });

    [Fact]
    public Task Large_revision_reaches_many_watchers_and_one_that_cannot_fit_cancels_its_watcher()
        => WithProxyAsync([], async client =>
        {
            var refused = WatchResponse.Parser.ParseFrom(await WatchAsync(client, Large, 200));
            var served = await Task.WhenAll(Enumerable.Range(0, 24).Select(_ => WatchAsync(client, Large, 8)));

            Assert.Contains(TooLarge, refused.CancelReason, StringComparison.Ordinal);
            Assert.All(served, static one => Assert.Equal(ChangesOf(Large, 8), WatchResponse.Parser.ParseFrom(one)));
        });

    private static byte[] RequestOf(ByteString key, int count)
        => new RangeRequest { Key = key, Limit = count }.ToByteArray();

    private static async Task<int> ListAsync(GrpcChannel client, ByteString key, int count)
        => (await client.UnaryAsync(RawMethod.Range, RequestOf(key, count), Within)).Length;

    /// <summary>The end of the range tells the member how many events to send.</summary>
    private static async Task<byte[]> WatchAsync(GrpcChannel client, ByteString key, int count)
    {
        await using var watch = client.Duplex(Watch, Within);
        var create = new WatchCreateRequest { Key = key, RangeEnd = ByteString.CopyFromUtf8($"z:{count}") };
        create.StartRevision = 2;
        await watch.WriteAsync(new WatchRequest { CreateRequest = create }.ToByteArray());
        Assert.True(WatchResponse.Parser.ParseFrom(await watch.ReadAsync()).Created);
        return await watch.ReadAsync();
    }

    private static KeyValue PairOf(ByteString key) => new()
    {
        Key = key,
        ModRevision = 2,
        Value = ByteString.CopyFrom(new byte[key.Span.EndsWith(Large.Span) ? 1 << 20 : 1]),
    };

    private static WatchResponse ChangesOf(ByteString key, int count) => new()
    {
        Header = new() { Revision = 2 },
        Events = { Enumerable.Repeat(new Event { Kv = PairOf(key) }, count) },
    };

    private static RangeResponse ListOf(ByteString key, long count)
        => new() { Header = new() { Revision = 1 }, Kvs = { Enumerable.Repeat(PairOf(key), (int)count) } };

    private static async ValueTask ServeWatchAsync(GrpcRequestStream<WatchRequest> requests, GrpcCall call)
    {
        while (await requests.MoveNextAsync())
        {
            var create = requests.Current.CreateRequest;
            var count = int.Parse(create.RangeEnd.ToStringUtf8().Split(':')[1], provider: null);
            await call.RespondAndFlushAsync(new WatchResponse { Header = new() { Revision = 1 }, Created = true });
            await call.RespondEncodedAsync(ChangesOf(create.Key, count).ToByteArray());
            await call.FlushAsync();
        }
    }

    private async ValueTask ServeStreamAsync(RangeRequest request, GrpcCall call)
    {
        var piece = new RangeStreamResponse { RangeResponse = ListOf(request.Key, request.Limit) }.ToByteArray();
        for (var sent = 0; sent < 3; sent++)
        {
            await call.RespondEncodedAsync(piece);
            await call.FlushAsync();
            if (sent == 1)
            {
                _streamsBegun.Writer.TryWrite(sent);
            }
        }
    }

    private async Task WithProxyAsync(string[] flags, Func<GrpcChannel, Task> check)
    {
        await using GrpcTestServer member = await GrpcTestServer.StartAsync(methods => methods
            .Unary(EtcdMethods.Kv, "Range", RangeRequest.Parser, (RangeRequest request, GrpcCall call)
                => call.RespondEncodedAsync(ListOf(request.Key, request.CountOnly ? 0 : request.Limit).ToByteArray()))
            .ServerStream(EtcdMethods.Kv, "RangeStream", RangeRequest.Parser, ServeStreamAsync)
            .BidiStream(EtcdMethods.WatchService, "Watch", WatchRequest.Parser, ServeWatchAsync));
        await using ProxyProcess proxy = await ProxyProcess.StartAsync(
            SmallHeapCluster.Environment, $"{member.EndPoint}", flags);
        await using GrpcChannel client = await GrpcChannel.ConnectAsync(
            "127.0.0.1", proxy.Port, new() { ConnectTimeout = Within });
        await check(client);
    }
}
