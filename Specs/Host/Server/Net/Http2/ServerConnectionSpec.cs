using System.Buffers.Binary;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Xunit.Abstractions;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>Valid client input in any fragmentation, stream errors and connection errors (RFC 9113).</summary>
public sealed class ServerConnectionSpec(ITestOutputHelper output)
{
    private const string Echo = "/spec.Echo/Echo";

    private static readonly byte[] Message = GrpcTestClient.Frame(new PutRequest { Key = ByteString.CopyFromUtf8("a"), Lease = 7 }.ToByteArray());

    public static TheoryData<string, uint, byte[]> Violations { get; } = new()
    {
        { "a frame beyond the limit", Frames.ErrorFrameSize, [0, 64, 1, Frames.Data, 0, 0, 0, 0, 1] },
        { "data of a stream that is not open", Frames.ErrorProtocol, Frame(Frames.Data, 0, 1) },
        { "a stream that only a server opens", Frames.ErrorProtocol, Frame(Frames.Headers, Frames.EndHeaders, 2, HeadOf(Echo)) },
        { "a continuation of nothing", Frames.ErrorProtocol, Frame(Frames.Continuation, Frames.EndHeaders, 1, HeadOf(Echo)) },
        { "a continuation on stream 0", Frames.ErrorProtocol, Frame(Frames.Continuation, Frames.EndHeaders, 0, HeadOf(Echo)) },
        { "a short GOAWAY", Frames.ErrorFrameSize, Frame(Frames.GoAway, 0, 0, Number(0)) },
        { "headers that are interrupted", Frames.ErrorProtocol, [.. Frame(Frames.Headers, 0, 1, HeadOf(Echo)), .. Frame(Frames.Ping, 0, 0, new byte[8])] },
        { "padding longer than its frame", Frames.ErrorProtocol, Frame(Frames.Headers, Frames.EndHeaders | Frames.Padded, 1, 9, 0x83) },
        { "headers without a meaning", Frames.ErrorCompression, Frame(Frames.Headers, Frames.EndHeaders, 1, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF) },
        { "a window that grows by nothing", Frames.ErrorProtocol, Frame(Frames.WindowUpdate, 0, 0, Number(0)) },
        { "a window beyond all bounds", Frames.ErrorFlowControl, Frame(Frames.WindowUpdate, 0, 0, Number(int.MaxValue)) },
        { "an initial window beyond all bounds", Frames.ErrorFlowControl, Frame(Frames.Settings, 0, 0, 0, 4, 0x80, 0, 0, 0) },
        { "half a setting", Frames.ErrorFrameSize, Frame(Frames.Settings, 0, 0, 0, 4, 0) },
        { "a short ping", Frames.ErrorFrameSize, Frame(Frames.Ping, 0, 0, 1, 2) },
        { "a ping on a stream", Frames.ErrorProtocol, Frame(Frames.Ping, 0, 1, new byte[8]) },
        { "a push", Frames.ErrorProtocol, Frame(Frames.PushPromise, 0, 1, Number(2)) },
        { "the end of a stream that never began", Frames.ErrorProtocol, Frame(Frames.ResetStream, 0, 5, Number(8)) },
    };

    public static TheoryData<string, byte[]> Malformed { get; } = new()
    {
        { "no path", Fields([(":method", "POST"), (":scheme", "http")]) },
        { "two paths", Fields([(":method", "POST"), (":scheme", "http"), (":path", "/a"), (":path", "/b")]) },
        { "a path behind the headers", Fields([(":method", "POST"), (":scheme", "http"), ("a", "b"), (":path", "/a")]) },
        { "a capital letter", HeadOf(Echo, ("Token", "x")) },
        { "a header of HTTP/1.1", HeadOf(Echo, ("connection", "close")) },
        { "a line end", HeadOf(Echo, ("token", "a\r\nb: c")) },
        { "an unknown pseudo-header", Fields([(":method", "POST"), (":scheme", "http"), (":path", "/a"), (":protocol", "x")]) },
    };

    [Theory]
    [MemberData(nameof(Violations))]
    public async Task Violation_ends_the_connection_with_its_code(string what, uint code, byte[] sent)
    {
        await using GrpcTestServer server = await StartAsync();
        await using Http2Client client = await ConnectAsync(server.EndPoint);
        await client.SendAsync(sent);

        (byte type, _, _, byte[] payload) = (await client.ReceiveAsync()).GetValueOrDefault();
        Assert.Equal((what, Frames.GoAway, code), (what, type, BinaryPrimitives.ReadUInt32BigEndian(payload.AsSpan(4))));
        Assert.Null(await client.ReceiveAsync());
    }

    [Theory]
    [MemberData(nameof(Malformed))]
    public async Task Malformed_request_is_reset_and_the_next_one_served(string what, byte[] head)
    {
        await using GrpcTestServer server = await StartAsync();
        await using Http2Client client = await ConnectAsync(server.EndPoint);
        await client.SendAsync([.. Frame(Frames.Headers, Frames.EndHeaders, 1, head), .. Frame(Frames.Data, Frames.EndStream, 1, Message), .. Call(3)]);

        (byte type, _, int stream, byte[] payload) = (await client.ReceiveAsync()).GetValueOrDefault();
        Assert.Equal((what, Frames.ResetStream, 1, Frames.ErrorProtocol), (what, type, stream, BinaryPrimitives.ReadUInt32BigEndian(payload)));
        Assert.Equal(Message, (await client.ResponseAsync(3)).Body);
    }

    [Fact]
    public async Task Request_in_single_bytes_with_all_that_frames_may_have_is_served()
    {
        byte[] head = HeadOf(Echo, ("token", new string('t', 300)));
        byte[] bytes =
        [
            .. Frame(Frames.PriorityOnly, 0, 1, new byte[5]),
            .. Frame(99, 255, 7, 1, 2, 3),
            .. Frame(Frames.Headers, Frames.Padded | Frames.Priority, 1, [2, 0, 0, 0, 0, 1, .. head[..20], 0, 0]),
            .. Frame(Frames.Continuation, 0, 1, head[20..100]),
            .. Frame(Frames.Continuation, Frames.EndHeaders, 1, head[100..]),
            .. Frame(Frames.Data, Frames.Padded, 1, [3, .. Message[..2], 0, 0, 0]),
            .. Frame(Frames.Data, 0, 1),
            .. Frame(Frames.Data, 0, 1, Message[2..]),
            .. Frame(Frames.Headers, Frames.EndHeaders | Frames.EndStream, 1, Fields([("trailer", "x")])),
        ];
        await using GrpcTestServer server = await StartAsync();
        await using Http2Client client = await ConnectAsync(server.EndPoint);
        foreach (byte next in bytes)
        {
            await client.SendAsync(next);
        }

        (string[] headers, byte[] body) = await client.ResponseAsync(1);
        Assert.Equal([":status: 200", "content-type: application/grpc", "grpc-status: 0"], headers);
        Assert.Equal(Message, body);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public async Task Headers_are_the_same_again_and_again_whatever_table_the_client_keeps(uint tableBytes)
    {
        await using GrpcTestServer server = await StartAsync();
        await using Http2Client client = await ConnectAsync(server.EndPoint, (Frames.SettingHeaderTableSize, tableBytes));
        for (int stream = 1; stream < 20; stream += 2)
        {
            await client.SendAsync(Call(stream));
            Assert.Equal([":status: 200", "content-type: application/grpc", "grpc-status: 0"], (await client.ResponseAsync(stream)).Headers);
            await client.SendAsync(Call(stream += 2, "/spec.Echo/None"));
            (string[] headers, _) = await client.ResponseAsync(stream);
            Assert.Equal([":status: 200", "content-type: application/grpc", "grpc-status: 12", "grpc-message: unknown method None for service spec.Echo"], headers);
        }
    }

    [Fact]
    public async Task Response_is_sent_as_far_as_the_client_window_allows()
    {
        const int Window = 1000;
        byte[] large = GrpcTestClient.Frame(new PutRequest { Value = ByteString.CopyFrom(RandomNumbers(300_000)) }.ToByteArray());
        await using GrpcTestServer server = await StartAsync();
        await using Http2Client client = await ConnectAsync(server.EndPoint, (Frames.SettingInitialWindow, Window));
        await client.SendAsync([.. Frame(Frames.Headers, Frames.EndHeaders, 1, HeadOf(Echo)), .. large.Chunk(16_000).SelectMany(static part => Frame(Frames.Data, 0, 1, part)), .. Frame(Frames.Data, Frames.EndStream, 1)]);

        (string[] headers, byte[] body) = await client.ResponseAsync(1, async taken =>
        {
            Assert.InRange(taken, 0, Window);
            if (taken > 0)
            {
                byte[] credit = Number((uint)taken);
                await client.SendAsync([.. Frame(Frames.WindowUpdate, 0, 0, credit), .. Frame(Frames.WindowUpdate, 0, 1, credit)]);
            }
        });
        Assert.Equal("grpc-status: 0", headers[^1]);
        Assert.Equal(large, body);
    }

    [Fact]
    public async Task Streams_that_wait_for_the_connection_all_get_their_turn()
    {
        byte[] large = GrpcTestClient.Frame(new PutRequest { Value = ByteString.CopyFrom(RandomNumbers(50_000)) }.ToByteArray());
        await using GrpcTestServer server = await StartAsync();
        await using Http2Client client = await ConnectAsync(server.EndPoint, (Frames.SettingInitialWindow, 1 << 20));
        int[] streams = [1, 3, 5, 7, 9];
        foreach (int stream in streams)
        {
            await client.SendAsync([.. Frame(Frames.Headers, Frames.EndHeaders, stream, HeadOf(Echo)), .. large.Chunk(16_000).SelectMany(part => Frame(Frames.Data, 0, stream, part)), .. Frame(Frames.Data, Frames.EndStream, stream)]);
        }

        var bodies = streams.ToDictionary(static stream => stream, static _ => new List<byte>());
        while (bodies.Values.Any(body => body.Count < large.Length))
        {
            (byte type, _, int stream, byte[] payload) = (await client.ReceiveAsync()).GetValueOrDefault();
            if (type == Frames.Data)
            {
                bodies[stream].AddRange(payload);
                await client.SendAsync(Frame(Frames.WindowUpdate, 0, 0, Number((uint)payload.Length)));
            }
        }

        Assert.All(bodies.Values, body => Assert.Equal(large, body));
    }

    [Fact]
    public async Task Headers_longer_than_a_frame_are_continued()
    {
        string value = new('v', 40_000);
        await using GrpcTestServer server = await StartAsync(routes: router => router.Map("/long", call =>
        {
            call.ResponseHeaders["X-Long"] = value;
            return call.RespondAsync(200, "text/plain", "x");
        }));
        await using Http2Client client = await ConnectAsync(server.EndPoint);
        await client.SendAsync(Frame(Frames.Headers, Frames.EndHeaders | Frames.EndStream, 1, Fields([(":method", "GET"), (":scheme", "http"), (":path", "/long"), (":authority", "localhost")])));

        (string[] headers, byte[] body) = await client.ResponseAsync(1);
        Assert.Contains($"x-long: {value}", headers);
        Assert.Equal("x"u8.ToArray(), body);
    }

    [Fact]
    public async Task Server_that_stops_completes_open_requests_and_sends_goaway()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var response = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        GrpcTestServer server = await StartAsync(table => table.Add("spec.Echo", "Wait", GrpcMethodType.Unary, async call =>
        {
            asked.SetResult();
            await response.Task;
            call.RespondEncoded([]);
        }));
        Http2Client client = await ConnectAsync(server.EndPoint);
        await client.SendAsync(Call(1, "/spec.Echo/Wait"));
        await asked.Task.WaitAsync(GrpcTestClient.WaitTimeout);
        Task stopping = server.StopAsync(GrpcTestClient.WaitTimeout);
        Assert.Equal(Frames.GoAway, (await client.ReceiveAsync()).GetValueOrDefault().Type);

        response.SetResult();
        Assert.Equal("grpc-status: 0", (await client.ResponseAsync(1)).Headers[^1]);
        Assert.Equal(Frames.GoAway, (await client.ReceiveAsync()).GetValueOrDefault().Type);
        Assert.Null(await client.ReceiveAsync());

        // The server lingers until the client closes.
        await client.DisposeAsync();
        await stopping;
        await server.DisposeAsync();
    }

    [Fact]
    public async Task Frames_of_any_kind_in_any_order_never_hold_up_others()
    {
        int seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        await using GrpcTestServer server = await StartAsync();
        for (int round = SpecEnvironment.Length(200, 20_000); round > 0; round--)
        {
            await using Http2Client client = await ConnectAsync(server.EndPoint);
            try
            {
                for (int count = random.Next(1, 12); count > 0; count--)
                {
                    byte[] payload = random.Next(3) == 0 ? HeadOf(Echo) : RandomNumbers(random.Next(20), random);
                    await client.SendAsync(Frame((byte)random.Next(11), (byte)random.Next(256), random.Next(6), payload));
                }
            }
            catch (IOException)
            {
                // The server has already closed the connection.
            }
        }

        await using Http2Client other = await ConnectAsync(server.EndPoint);
        await other.SendAsync(Call(1));
        Assert.Equal(Message, (await other.ResponseAsync(1)).Body);
    }

    private static byte[] Call(int stream, string path = Echo)
        => [.. Frame(Frames.Headers, Frames.EndHeaders, stream, HeadOf(path)), .. Frame(Frames.Data, Frames.EndStream, stream, Message)];

    private static byte[] RandomNumbers(int count, Random? random = null)
    {
        byte[] bytes = new byte[count];
        (random ?? new Random(5)).NextBytes(bytes);
        return bytes;
    }

    private static Task<GrpcTestServer> StartAsync(Action<GrpcMethodTable>? more = null, Action<HttpRouter>? routes = null) => GrpcTestServer.StartAsync(
        table =>
        {
            table.Unary("spec.Echo", "Echo", PutRequest.Parser, (request, _) => ValueTask.FromResult(request));
            more?.Invoke(table);
        },
        routes: routes);
}
