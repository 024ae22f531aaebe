using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http2;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>An allocation that fails ends one request or connection, and no client gets a part of a frame.</summary>
public sealed class FullHeapSpec
{
    private static readonly TimeSpan Wait = GrpcTestClient.WaitTimeout;

    private static readonly byte[] Request = Frame(
        Frames.Headers,
        Frames.EndHeaders | Frames.EndStream,
        1,
        Fields((":method", "GET"), (":scheme", "http"), (":path", "/"), (":authority", "spec")));

    public enum Place
    {
        Nowhere,
        Handler,
        Framing,
        Sending,
        Report,
    }

    [Fact]
    public void Frame_header_is_appended_only_with_room_for_its_payload()
    {
        var buffer = new OutputBuffer(isShared: true);
        buffer.AppendFrameHeader(Frames.DefaultFrameBytesMax, Frames.Data, 0, 1);

        Assert.Equal(Frames.HeaderSize, buffer.Count);
        Assert.True(buffer.Capacity >= Frames.HeaderSize + Frames.DefaultFrameBytesMax);
    }

    [Theory]
    [InlineData(Place.Framing)]
    [InlineData(Place.Sending)]
    public Task Connection_closes_when_a_response_cannot_be_sent(Place place) => ServeAsync(async (client, heap, run) =>
    {
        heap.IsFullAt = place;
        await client.SendAsync(Request);

        await run.WaitAsync(Wait);
        heap.Abort();
        Assert.Null(await client.ReceiveAsync());
    });

    [Fact]
    public Task Connection_closes_when_its_timer_lacks_memory() => ServeAsync(async (client, heap, run) =>
    {
        await client.SendAsync(Request);
        await client.ReceiveAsync();

        // The first ping is not answered, and the second check reports that.
        heap.Advance(Wait);
        heap.IsFullAt = Place.Report;
        heap.Advance(Wait);

        await run.WaitAsync(Wait);
        Assert.Equal(Place.Nowhere, heap.IsFullAt);
    });

    [Fact]
    public Task Stream_is_reset_when_its_handler_cannot_begin() => ServeAsync(async (client, heap, run) =>
    {
        heap.IsFullAt = Place.Handler;
        await client.SendAsync(Request);

        Assert.Equal(Frames.ResetStream, (await client.ReceiveAsync())?.Type);
        Assert.False(run.IsCompleted);
    });

    [Fact]
    public async Task Port_accepts_the_next_client_after_one_for_which_it_had_no_memory()
    {
        var clock = new FailingTimers();
        var budgets = new ClientBudgets(ClientLimits.OfProcess(), new MetricRegistry(), NullLogger.Instance, clock);
        await using var server = await GrpcTestServer.StartAsync(
            static table => table.Add("spec", "Call", GrpcMethodType.Unary, static _ => ValueTask.CompletedTask),
            options => options with { Budgets = budgets });
        using var refused = new TcpClient();

        await refused.ConnectAsync(server.EndPoint);

        Assert.Equal(0, await refused.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(Wait));
        using var client = new GrpcTestClient(server.EndPoint);
        Assert.Equal("0", (await client.CallAsync("/spec/Call", GrpcTestClient.Frame([]))).Status);
    }

    private static async Task ServeAsync(Func<Http2Client, Heap, Task, Task> spec)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using Http2Client client = await ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using Socket socket = await listener.AcceptSocketAsync();
        using var bytes = new BareSocket(socket);
        var heap = new Heap(bytes);
        var limits = new ConnectionLimits(StreamsMax: 100, PingMinTime: Wait, Wait, Wait);
        var connection = new ServerConnection(heap, new FeatureCollection(), heap, limits, heap)
        {
            OnFailure = _ => heap.Allocate(Place.Report, isReached: true),
        };
        await spec(client, heap, connection.RunAsync(CancellationToken.None));
    }

    /// <summary>What a connection calls, which fails at one place as an allocation would.</summary>
    private sealed class Heap(IByteStream bytes) : FakeTimeProvider, IRequestHandler, IByteStream
    {
        private volatile bool _hasServed;

        public Place IsFullAt { get; set; }

        // Framing a response reads the clock for its date.
        public override DateTimeOffset GetUtcNow()
        {
            Allocate(Place.Framing, _hasServed);
            return base.GetUtcNow();
        }

        public Task ServeAsync(ServerStream request)
        {
            _hasServed = true;
            Allocate(Place.Handler, isReached: true);
            return Task.CompletedTask;
        }

        public ValueTask SendAsync(ReadOnlyMemory<byte> sent)
        {
            Allocate(Place.Sending, _hasServed);
            return bytes.SendAsync(sent);
        }

        public ValueTask<int> ReceiveAsync(Memory<byte> buffer) => bytes.ReceiveAsync(buffer);

        public void EndOutput() => bytes.EndOutput();

        public void Close() => bytes.Close();

        public void Abort() => bytes.Abort();

        public void Allocate(Place place, bool isReached)
        {
            if (isReached && place == IsFullAt)
            {
                IsFullAt = Place.Nowhere;
                throw new InsufficientMemoryException();
            }
        }
    }

    /// <summary>The first account sets the budgets' timer.</summary>
    private sealed class FailingTimers : TimeProvider, ITimer
    {
        private int _changes;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
            => this;

        public bool Change(TimeSpan dueTime, TimeSpan period)
            => Interlocked.Increment(ref _changes) == 1 ? throw new InsufficientMemoryException() : true;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
