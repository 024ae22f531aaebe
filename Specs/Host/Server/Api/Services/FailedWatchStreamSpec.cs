using System.Buffers;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Host.Server.Observability.Usage;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Support;
using ActorEtcd.Watch;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>A client sends nothing while it waits for events, so only the server can end its broken stream.</summary>
public sealed class FailedWatchStreamSpec : LongTimeoutTestKit
{
    private const string Unavailable = "14";
    private const string Unknown = "2";

    [Theory]
    [InlineData(null, Unavailable)]
    [InlineData(typeof(InsufficientMemoryException), Unavailable)]
    [InlineData(typeof(InvalidDataException), Unknown)]
    public async Task Stream_whose_actor_stops_or_whose_response_cannot_be_encoded_ends(Type? failure, string status)
    {
        var (node, metrics) = (new EdgeNode(TestActor).Node, new WatchMetrics(new MetricRegistry()));
        var meter = new LoadMeter(static _ => string.Empty, TimeProvider.System, Random.Shared);
        await using var server = await GrpcTestServer.StartAsync(
            new WatchService(node, new(node), metrics, meter).Register);
        using var client = new GrpcTestClient(server.EndPoint);
        using var stream = await client.OpenAsync("/etcdserverpb.Watch/Watch");
        await stream.SendAsync(Array.Empty<byte>());
        var (sink, reply) = await ExpectMsgAsync<OpenWatchStream>();
        reply.TryComplete(TestActor);

        if (failure is null)
        {
            sink.Complete();
        }
        else
        {
            using var record = new UnreadableRecord((Exception)Activator.CreateInstance(failure)!);
            sink.Write(new WatchUpdate(0, 2) { Events = EventList.Of(new WatchEvent(2, false, "k", record.Memory, default)) });
        }

        Assert.Equal(status, (await stream.EndAsync()).Status);
    }

    [Fact]
    public async Task Stream_whose_client_leaves_stops_its_actor_and_counts_as_cancelled()
    {
        var (node, metrics) = (new EdgeNode(TestActor).Node, new WatchMetrics(new MetricRegistry()));
        var meter = new LoadMeter(static _ => string.Empty, TimeProvider.System, Random.Shared);
        GrpcMethodTable? table = null;
        await using var server = await GrpcTestServer.StartAsync(
            methods => new WatchService(node, new(node), metrics, meter).Register(table = methods));
        using var client = new GrpcTestClient(server.EndPoint);
        using var stream = await client.OpenAsync("/etcdserverpb.Watch/Watch");
        await stream.SendAsync(new WatchRequest { ProgressRequest = new() }.ToByteArray());
        var actor = CreateTestProbe();
        (await ExpectMsgAsync<OpenWatchStream>()).Reply.TryComplete(actor);
        await actor.ExpectMsgAsync<RequestProgress>();
        await WatchAsync(actor);

        stream.Dispose();

        await ExpectTerminatedAsync(actor);
        var cancelled = table!.Find("/etcdserverpb.Watch/Watch")!.Handled(StatusCode.Canceled);
        await AwaitAssertAsync(() => Assert.Equal(1, cancelled.Value));
        Assert.Equal(0, metrics.Streams.Value);
    }

    private sealed class UnreadableRecord(Exception failure) : MemoryManager<byte>
    {
        public override Memory<byte> Memory => CreateMemory(length: 8);

        public override Span<byte> GetSpan() => throw failure;

        public override MemoryHandle Pin(int elementIndex = 0) => throw failure;

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }
    }
}
