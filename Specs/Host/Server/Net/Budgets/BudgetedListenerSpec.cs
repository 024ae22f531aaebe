using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Grpc.Wire;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Net.Http2;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using ActorEtcd.Watch;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Host.Server.Net.Budgets;

/// <summary>What clients see at a listener's budgets and deadlines. The deadlines run on a fake clock.</summary>
public sealed class BudgetedListenerSpec : IAsyncLifetime
{
    private const string Service = "spec.Budget";
    private const int LargeBytes = 500_000;
    private const long BufferedBytesMax = 8 * 1024 * 1024;
    private const int LargestBytes = (int)BufferedBytesMax / 24;
    private const int StalledBytes = 1_200_000;

    private static readonly string[] Refusal =
        [":status: 200", "content-type: application/grpc", "grpc-status: 8", "grpc-message: etcdserver: too many requests"];

    private static readonly byte[] Large = new byte[LargeBytes];
    private static readonly byte[] Empty = GrpcTestClient.Frame([]);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ClientBudgets _budgets;
    private GrpcTestServer _server = null!;

    public BudgetedListenerSpec()
        => _budgets = new ClientBudgets(new ClientLimits(Connections: 9, Streams: 200, Watchers: 2, BufferedBytesMax), new MetricRegistry(), NullLogger.Instance, _time);

    public async Task InitializeAsync() => _server = await GrpcTestServer.StartAsync(
        table => table
            .Add(Service, "Small", GrpcMethodType.Unary, static call => call.RespondAsync(Events([])))
            .Add(Service, "Large", GrpcMethodType.Unary, static call => call.RespondAsync(Events(Large)))
            .Add(Service, "Quiet", GrpcMethodType.Unary, static _ => ValueTask.CompletedTask)
            .Add(Service, "Result", GrpcMethodType.Unary, static call =>
            {
                call.Reserve(StalledBytes);
                return call.RespondAsync(Events(Large));
            })
            .Add(Service, "Hold", GrpcMethodType.BidiStream, async _ => await _released.Task)
            .Add(Service, "Read", GrpcMethodType.BidiStream, static async call =>
            {
                while (await call.ReadAsync())
                {
                    await call.RespondAndFlushAsync(Events([]));
                }
            })
            .Quick(Service),
        options => options with { Budgets = _budgets },
        router => router
            .Map("/read", static async call => await call.RespondAsync(200, "text/plain", $"{(await call.ReadBodyAsync(int.MaxValue))!.Length}"))
            .Map("/endless", static async call =>
            {
                while (!(await call.ResponseBody.WriteAsync(Large, call.Aborted)).IsCompleted)
                {
                    call.Aborted.ThrowIfCancellationRequested();
                }
            }));

    public async Task DisposeAsync()
    {
        _released.TrySetResult();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Connection_beyond_the_budget_is_closed_and_the_others_are_served()
    {
        var clients = new List<Http2Client>();
        for (int count = 0; count < 8; count++)
        {
            clients.Add(await ConnectAsync(_server.EndPoint));
            await AssertServedAsync(clients[^1], 1);
        }

        using Socket refused = await SocketAsync();
        Assert.Equal(0, await refused.ReceiveAsync(new byte[1]).WaitAsync(GrpcTestClient.WaitTimeout));

        foreach (Http2Client client in clients)
        {
            await AssertServedAsync(client, 3);
            await client.DisposeAsync();
        }

        await UntilUsedAsync(ClientResource.Connections, static used => used == 0);
    }

    [Fact]
    public async Task Cancelled_calls_count_until_their_handlers_return()
    {
        await using Http2Client heavy = await ConnectAsync(_server.EndPoint);
        await using Http2Client light = await ConnectAsync(_server.EndPoint);
        await heavy.SendAsync([.. Ids(100).SelectMany(static id => Head(id, "Hold").Concat(Cancel(id))), .. Call(201, "Small")]);

        Assert.Equal(Refusal, (await heavy.ResponseAsync(201)).Headers);
        await AssertServedAsync(light, 1);

        _released.SetResult();
        await PassUntilAsync(() => _budgets.Used[ClientResource.Streams] == 0);
        await AssertServedAsync(heavy, 203);
    }

    [Fact]
    public async Task Call_directly_behind_a_cancelled_one_fits_into_the_stream_limit()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            table => table
                .Add(Service, "Small", GrpcMethodType.Unary, static call => call.RespondAsync(Events([])))
                .Add(Service, "Hold", GrpcMethodType.BidiStream, async _ => await _released.Task),
            static options => options with { MaxConcurrentStreams = 1 });
        await using Http2Client client = await ConnectAsync(server.EndPoint);

        await client.SendAsync([.. Head(1, "Hold"), .. Cancel(1)]);

        await AssertServedAsync(client, 3);
        _released.SetResult();
    }

    [Fact]
    public async Task Pieces_that_are_written_at_the_same_moment_stay_within_the_budget()
    {
        const int Calls = 60;
        using var together = new Barrier(Calls);
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            table => table.Add(Service, "Large", GrpcMethodType.Unary, async call => await Task.Factory.StartNew(
                () => call.RespondAsync(new PausedPieces(together)).AsTask(),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default).Unwrap()),
            options => options with { Budgets = _budgets });
        await using Http2Client client = await ConnectAsync(server.EndPoint, (Frames.SettingInitialWindow, 0));

        await client.SendAsync([.. Ids(Calls).SelectMany(static id => Call(id, "Large"))]);

        for (int count = 0; count < Calls; count++)
        {
            Assert.Equal(Frames.Headers, (await client.ReceiveAsync())?.Type);
        }

        Assert.InRange(_budgets.Used[ClientResource.BufferedBytes], LargeBytes, BufferedBytesMax);
    }

    [Fact]
    public async Task Responses_beyond_the_budget_wait_for_the_client_and_arrive_whole()
    {
        const int Calls = 60;
        await using Http2Client client = await ConnectAsync(_server.EndPoint, (Frames.SettingInitialWindow, 0));
        await client.SendAsync([.. Frame(Frames.WindowUpdate, 0, 0, Number(1 << 30)), .. Ids(Calls).SelectMany(static id => Call(id, "Large"))]);
        for (int count = 0; count < Calls; count++)
        {
            Assert.Equal(Frames.Headers, (await client.ReceiveAsync())?.Type);
        }

        Assert.InRange(_budgets.Used[ClientResource.BufferedBytes], LargeBytes, BufferedBytesMax / 2);
        foreach (int id in Ids(Calls))
        {
            await client.SendAsync(Frame(Frames.WindowUpdate, 0, id, Number(1 << 20)));
            long received = 0;
            var next = await client.ReceiveAsync();
            for (; next is { Type: Frames.Data } frame; next = await client.ReceiveAsync())
            {
                received += frame.Payload.Length;
            }

            Assert.Equal((Frames.Headers, id), (next?.Type, next?.Stream));
            Assert.Equal(5 + Events(Large).ComputeSize(), received);
        }

        await UntilUsedAsync(ClientResource.BufferedBytes, static used => used == 0);
    }

    [Fact]
    public async Task Responses_within_the_windows_but_beyond_the_socket_buffer_arrive_whole()
    {
        const int Calls = 60;
        await using Http2Client client = await ConnectAsync(_server.EndPoint, (Frames.SettingInitialWindow, 1 << 20));
        await client.SendAsync([.. Frame(Frames.WindowUpdate, 0, 0, Number(1 << 30)), .. Ids(Calls).SelectMany(static id => Call(id, "Large"))]);

        long received = 0;
        for (int ended = 0; ended < Calls;)
        {
            (byte type, byte flags, _, byte[] payload) = (await client.ReceiveAsync())!.Value;
            received += type == Frames.Data ? payload.Length : 0;
            ended += flags & Frames.EndStream;
        }

        Assert.Equal(Calls * (5 + Events(Large).ComputeSize()), received);
    }

    [Fact]
    public async Task Request_beyond_the_budget_is_refused_by_its_length_prefix()
    {
        await using Http2Client client = await ConnectAsync(_server.EndPoint);

        await client.SendAsync([.. Ids(3).SelectMany(static id => Head(id, "Small").Concat(Announce(id, LargeBytes)))]);

        Assert.Equal(Refusal, (await client.ResponseAsync(5)).Headers);
    }

    [Fact]
    public async Task Unread_responses_leave_room_for_a_large_request_on_their_connection()
    {
        const int Calls = 60;
        await using Http2Client client = await ConnectAsync(_server.EndPoint, (Frames.SettingInitialWindow, 0));
        await LearnHeadersAsync(client, 1);
        await client.SendAsync([.. Ids(Calls).SelectMany(static id => Call(id + 2, "Large"))]);
        for (int count = 0; count < Calls; count++)
        {
            Assert.Equal(Frames.Headers, (await client.ReceiveAsync())?.Type);
        }

        await client.SendAsync(LargestRequest(201));

        Assert.Equal("grpc-status: 0", (await client.ResponseAsync(201)).Headers[^1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_beyond_the_share_takes_the_place_of_streams_that_have_stalled(bool isOfResponse)
    {
        await using Http2Client client = await ConnectAsync(_server.EndPoint, (Frames.SettingInitialWindow, 0));
        await client.SendAsync(Head(1, "Read"));
        await LearnHeadersAsync(client, 3);
        foreach (int id in (int[])[5, 7])
        {
            byte[] incomplete = [.. Head(id, "Small"), .. Announce(id, StalledBytes / ClientBudgets.RequestCopies)];
            await client.SendAsync(isOfResponse ? Call(id, "Result") : incomplete);
            Assert.True(!isOfResponse || await client.ReceiveAsync() is { Type: Frames.Headers });
        }

        await AssertRefusedAsync(9);
        Pass(ClientDeadlines.UnderPressure.Response);
        await AssertRefusedAsync(11);
        Pass(1);
        await client.SendAsync(LargestRequest(13));

        int[] reset = [(await client.ReceiveAsync())!.Value.Stream, (await client.ReceiveAsync())!.Value.Stream];
        Assert.Equal([5, 7], reset.Order());
        Assert.Equal("grpc-status: 0", (await client.ResponseAsync(13)).Headers[^1]);
        await client.SendAsync(Frame(Frames.Data, Frames.EndStream, 1, []));
        Assert.Equal("grpc-status: 0", (await client.ResponseAsync(1)).Headers[^1]);

        async Task AssertRefusedAsync(int id)
        {
            byte[] prefix = Frame(Frames.Data, Frames.EndStream, id, [0, .. Number(LargestBytes)]);
            await client.SendAsync([.. Head(id, "Quiet"), .. prefix]);
            Assert.Equal(Refusal, (await client.ResponseAsync(id)).Headers);
        }
    }

    [Fact]
    public async Task Streams_whose_handlers_do_not_read_leave_the_connection_window_open()
    {
        await using Http2Client client = await ConnectAsync(_server.EndPoint);

        await client.SendAsync([.. Ids(5).SelectMany(static id => Head(id, "Hold").Concat(Data(id, 1 << 20)))]);

        await AssertServedAsync(client, 11);
    }

    [Fact]
    public async Task Data_beyond_the_stream_window_resets_the_stream()
    {
        await using Http2Client client = await ConnectAsync(_server.EndPoint);

        await client.SendAsync([.. Head(1, "Hold"), .. Data(1, (1 << 20) + 1)]);

        await AssertResetAsync(client, 1, Frames.ErrorFlowControl);
    }

    [Fact]
    public async Task Connection_that_fills_the_buffers_is_closed_and_others_are_served()
    {
        await using Http2Client heavy = await ConnectAsync(_server.EndPoint);
        await using Http2Client light = await ConnectAsync(_server.EndPoint);
        await AssertServedAsync(light, 1);

        Task sending = heavy.SendAsync([.. Ids(10).SelectMany(static id => Head(id, "Hold").Concat(Data(id, 1 << 20)))]).AsTask();

        Assert.Null(await heavy.ReceiveAsync());
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await AssertServedAsync(light, 3);
    }

    [Theory]
    [InlineData("Small", false)]
    [InlineData("Small", true)]
    [InlineData("Read", true)]
    public async Task Incomplete_request_is_reset_at_its_deadline_but_an_idle_stream_is_not(string method, bool isBegun)
    {
        await using Http2Client client = await ConnectAsync(_server.EndPoint);
        await client.SendAsync([.. Head(1, "Read"), .. Head(3, method), .. isBegun ? Announce(3, 100) : []]);
        await AssertServedAsync(client, 5);

        Pass(ClientDeadlines.Normal.Request);
        await AssertServedAsync(client, 7);
        Pass(1);

        await AssertResetAsync(client, 3, Frames.ErrorInternal);
        await client.SendAsync(Frame(Frames.Data, Frames.EndStream, 1, Empty));
        Assert.Equal("grpc-status: 0", (await client.ResponseAsync(1)).Headers[^1]);
    }

    [Fact]
    public async Task Unread_response_is_reset_at_its_deadline()
    {
        await using Http2Client client = await ConnectAsync(_server.EndPoint, (Frames.SettingInitialWindow, 0));
        await client.SendAsync(Call(1, "Large"));
        Assert.Equal(Frames.Headers, (await client.ReceiveAsync())?.Type);

        // A response in between ends the write that was in progress, which has a deadline of its own.
        Pass(ClientDeadlines.Normal.Response);
        await client.SendAsync(Call(3, "Unknown"));
        Assert.Equal(3, (await client.ReceiveAsync())?.Stream);
        Pass(1);

        await AssertResetAsync(client, 1, Frames.ErrorInternal);
        await UntilUsedAsync(ClientResource.BufferedBytes, static used => used == 0);
    }

    [Fact]
    public async Task Http1_client_that_does_not_read_is_charged_and_closed_at_its_deadline()
    {
        using Socket socket = await SocketAsync();
        await socket.SendAsync("GET /endless HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        await UntilUsedAsync(ClientResource.BufferedBytes, static used => used >= LargeBytes);

        await PassUntilAsync(() => _budgets.Used[ClientResource.Connections] == 0, secondsAtOnce: 100);
    }

    [Fact]
    public async Task Http1_headers_are_charged_before_the_request_is_complete()
    {
        using Socket socket = await SocketAsync();

        await socket.SendAsync(Encoding.ASCII.GetBytes($"GET /read HTTP/1.1\r\nA: {new string('a', 60_000)}\r\nB"));

        await UntilUsedAsync(ClientResource.BufferedBytes, static used => used >= 60_000);
    }

    [Fact]
    public async Task Http1_body_beyond_the_budget_gets_429_and_a_smaller_one_is_served()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = GrpcTestClient.WaitTimeout };
        using ByteArrayContent large = new(new byte[4 * LargeBytes]), small = new(Large);

        using HttpResponseMessage refused = await http.PostAsync($"http://{_server.EndPoint}/read", large);
        using HttpResponseMessage served = await http.PostAsync($"http://{_server.EndPoint}/read", small);

        Assert.Equal((429, $"{LargeBytes}"), ((int)refused.StatusCode, await served.Content.ReadAsStringAsync()));
        await UntilUsedAsync(ClientResource.BufferedBytes, static used => used == 0);
        await UntilUsedAsync(ClientResource.Streams, static used => used == 0);
    }

    [LinuxFact("/proc")]
    public async Task Accepted_socket_has_tcp_keepalive()
    {
        const string KeepAliveTimer = "02:";
        using Socket socket = await SocketAsync();
        string ends = $":{_server.EndPoint.Port:X4} 0100007F:{((System.Net.IPEndPoint)socket.LocalEndPoint!).Port:X4} ";

        await Poll.UntilAsync("the keepalive timer", GrpcTestClient.WaitTimeout, async () => (await File.ReadAllLinesAsync("/proc/net/tcp"))
            .Any(line => line.Contains(ends, StringComparison.Ordinal)
                && line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[5].StartsWith(KeepAliveTimer, StringComparison.Ordinal)));
    }

    private static WatchResponse Events(byte[] record) => new()
    {
        Header = default,
        WatchId = 1,
        Events = EventList.Of(record.Length == 0 ? [] : [new WatchEvent(1, false, default, record, default)]),
    };

    private static IEnumerable<int> Ids(int count) => Enumerable.Range(0, count).Select(static at => (2 * at) + 1);

    private static byte[] Head(int id, string method) => Frame(Frames.Headers, Frames.EndHeaders, id, HeadOf($"/{Service}/{method}"));

    private static byte[] Call(int id, string method) => [.. Head(id, method), .. Frame(Frames.Data, Frames.EndStream, id, Empty)];

    private static byte[] LargestRequest(int id) =>
    [
        .. Head(id, "Quiet"), .. Announce(id, LargestBytes), .. Data(id, LargestBytes),
        .. Frame(Frames.Data, Frames.EndStream, id, []),
    ];

    private static byte[] Cancel(int id) => Frame(Frames.ResetStream, 0, id, Number(Frames.ErrorCancel));

    private static byte[] Announce(int id, uint length) => Frame(Frames.Data, 0, id, [0, .. Number(length)]);

    private static IEnumerable<byte> Data(int id, int count)
        => new byte[count].Chunk(Frames.DefaultFrameBytesMax).SelectMany(part => Frame(Frames.Data, 0, id, part));

    private static async Task AssertServedAsync(Http2Client client, int id)
    {
        await client.SendAsync(Call(id, "Small"));
        Assert.Equal("grpc-status: 0", (await client.ResponseAsync(id)).Headers[^1]);
    }

    /// <summary>Fills the client's header table, so that it may skip the headers of later responses.</summary>
    private static async Task LearnHeadersAsync(Http2Client client, int id)
    {
        await client.SendAsync(Call(id, "Quiet"));
        await client.ResponseAsync(id);
    }

    private static async Task AssertResetAsync(Http2Client client, int id, uint code)
    {
        (byte type, _, int stream, byte[] payload) = (await client.ReceiveAsync()).GetValueOrDefault();
        Assert.Equal((Frames.ResetStream, id, code), (type, stream, BinaryPrimitives.ReadUInt32BigEndian(payload)));
    }

    private async Task<Socket> SocketAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_server.EndPoint);
        return socket;
    }

    private Task UntilUsedAsync(ClientResource resource, Func<long, bool> condition)
        => Poll.UntilAsync($"the use of {resource}", GrpcTestClient.WaitTimeout, () => Task.FromResult(condition(_budgets.Used[resource])));

    private Task PassUntilAsync(Func<bool> condition, int secondsAtOnce = 1) => Poll.UntilAsync("a deadline", GrpcTestClient.WaitTimeout, () =>
    {
        Pass(secondsAtOnce);
        return Task.FromResult(condition());
    });

    private void Pass(int seconds)
    {
        for (; seconds > 0; seconds--)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Holds each handler between choosing the size of its first piece and writing it, as a busy scheduler can.</summary>
    private readonly struct PausedPieces(Barrier together) : IGrpcPieces
    {
        private const int Count = 3;

        public long ComputeSize() => Count * LargeBytes;

        public void WriteTo(ref WireWriter writer) => throw new InvalidOperationException("A response of this size is written in pieces.");

        public IEnumerable<ReadOnlyMemory<byte>> Pieces() => After(together);

        private static IEnumerable<ReadOnlyMemory<byte>> After(Barrier together)
        {
            Assert.True(together.SignalAndWait(GrpcTestClient.WaitTimeout));
            for (int count = 0; count < Count; count++)
            {
                yield return Large;
            }
        }
    }
}
