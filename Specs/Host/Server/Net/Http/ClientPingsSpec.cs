using System.Buffers.Binary;
using System.Net;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Net.Http2;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Net.Http2;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Http;

public sealed class ClientPingsSpec
{
    private static readonly TimeSpan MinTime = TimeSpan.FromSeconds(5);

    [Fact]
    public void Client_without_streams_may_ping_once_and_is_forgiven_two_strikes()
    {
        var pings = new ClientPings(MinTime, new FakeTimeProvider());

        Assert.Equal([false, false, false, true], Enumerable.Range(0, 4).Select(_ => pings.IsOneTooMany()));
    }

    [Fact]
    public void Client_with_a_stream_may_ping_as_often_as_configured()
    {
        var time = new FakeTimeProvider();
        var pings = new ClientPings(MinTime, time);
        pings.StreamOpened();
        for (int i = 0; i < 10; i++)
        {
            Assert.False(pings.IsOneTooMany());
            time.Advance(MinTime);
        }

        pings.StreamClosed();
        Assert.Equal([false, false, true], Enumerable.Range(0, 3).Select(_ => pings.IsOneTooMany()));
    }

    [Fact]
    public void Responses_forgive_every_strike()
    {
        var pings = new ClientPings(MinTime, new FakeTimeProvider());
        for (int i = 0; i < 20; i++)
        {
            Assert.False(pings.IsOneTooMany());
            if (i % 3 == 2)
            {
                pings.Responded();
            }
        }
    }

    [Fact]
    public async Task Client_that_pings_too_often_is_sent_away()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_ => { });
        await using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);
        for (byte i = 0; i < 3; i++)
        {
            await client.SendAsync(RawHttp2.Ping, 0, [i, 0, 0, 0, 0, 0, 0, 0]);
            (byte flags, byte[] payload) = (await client.ReceiveAsync(RawHttp2.Ping)).GetValueOrDefault();
            Assert.Equal((RawHttp2.Ack, i), (flags, payload[0]));
        }

        await client.SendAsync(RawHttp2.Ping, 0, new byte[8]);
        byte[] goAway = (await client.ReceiveAsync(RawHttp2.GoAway)).GetValueOrDefault().Payload;

        Assert.Equal(0, BinaryPrimitives.ReadInt32BigEndian(goAway));
        Assert.Equal(11, BinaryPrimitives.ReadInt32BigEndian(goAway.AsSpan(4)));
        Assert.Equal("too_many_pings", Encoding.ASCII.GetString(goAway.AsSpan(8)));
        Assert.Null(await client.ReceiveAsync(RawHttp2.GoAway));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ping_policy_over_tls_applies_only_where_it_is_enabled(bool isEnforced)
    {
        using var directory = new TempDir();
        using var authority = new TestAuthority(directory.Path, "ca");
        IssuedCertificate issued = authority.Issue("server");
        var tls = new TlsServer(new TlsFiles(issued.CertificatePath, issued.KeyPath) { Protocol = TlsProtocol.Default }, NullLogger.Instance);
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_ => { }, options => options with
        {
            EndPoints = [new ListenEndPoint(new IPEndPoint(IPAddress.Loopback, 0), tls)],
            EnforcesPingPolicyOverTls = isEnforced,
        });
        await using Http2Client client = await Http2Client.ConnectAsync(server.EndPoint, authority.Http2ClientOptions());

        await client.SendAsync([.. Enumerable.Range(0, 5).SelectMany(static _ => Http2Client.Frame(Frames.Ping, 0, 0, new byte[8]))]);
        for (int i = 0; i < 4; i++)
        {
            Assert.Equal(Frames.Ping, (await client.ReceiveAsync()).GetValueOrDefault().Type);
        }

        Assert.Equal(isEnforced ? Frames.GoAway : Frames.Ping, (await client.ReceiveAsync()).GetValueOrDefault().Type);
    }

    [Fact]
    public async Task Calls_between_pings_keep_the_connection()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            table => table.Unary("spec.Pings", "Echo", PutRequest.Parser, (request, _) => ValueTask.FromResult(request)));
        using var client = new GrpcTestClient(server.EndPoint);

        // The client sends pings to size its flow-control window while it receives large responses.
        byte[] large = GrpcTestClient.Frame(new PutRequest { Value = ByteString.CopyFrom(new byte[1_000_000]) }.ToByteArray());
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal("0", (await client.CallAsync("/spec.Pings/Echo", large)).Status);
        }
    }

    // .NET's HTTP client pings for each of the first chunks of a response.
    [Fact]
    public async Task Client_that_pings_for_every_piece_of_a_response_gets_all_of_it()
    {
        const int Piece = 1_000;
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            table => table.Unary("spec.Pings", "Echo", PutRequest.Parser, (request, _) => ValueTask.FromResult(request)));
        await using Http2Client client = await Http2Client.ConnectAsync(server.EndPoint, (Frames.SettingInitialWindow, Piece));
        await client.SendAsync(Http2Client.Frame(Frames.Headers, Frames.EndHeaders, 1, Http2Client.HeadOf("/spec.Pings/Echo")));
        byte[] large = GrpcTestClient.Frame(new PutRequest { Value = ByteString.CopyFrom(new byte[10 * Piece]) }.ToByteArray());
        await client.SendAsync(Http2Client.Frame(Frames.Data, Frames.EndStream, 1, large));

        (string[] headers, byte[] body) = await client.ResponseAsync(1, taken => client.SendAsync(
        [
            .. Http2Client.Frame(Frames.WindowUpdate, 0, 1, Http2Client.Number((uint)taken)),
            .. Http2Client.Frame(Frames.Ping, 0, 0, new byte[8]),
        ]).AsTask());

        Assert.Contains("grpc-status: 0", headers);
        Assert.Equal(large, body);
    }

    [Fact]
    public async Task Silent_client_is_pinged_and_closed_when_it_does_not_respond()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            _ => { },
            options => options with { KeepAliveInterval = TimeSpan.FromMilliseconds(1), KeepAliveTimeout = TimeSpan.FromMilliseconds(1) });
        await using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);

        Assert.Equal(0, (await client.ReceiveAsync(RawHttp2.Ping)).GetValueOrDefault().Flags);
        Assert.NotNull(await client.ReceiveAsync(RawHttp2.GoAway));
        Assert.Null(await client.ReceiveAsync(RawHttp2.GoAway));
    }

    [Fact]
    public async Task Limit_of_streams_is_reported_to_the_client()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_ => { }, options => options with { MaxConcurrentStreams = 17 });
        await using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);

        byte[] settings = (await client.ReceiveAsync(RawHttp2.Settings)).GetValueOrDefault().Payload;

        // Each setting is a number of two bytes and a value of four; 3 is SETTINGS_MAX_CONCURRENT_STREAMS.
        Assert.Contains(settings.Chunk(6), setting => setting is [0, 3, 0, 0, 0, 17]);
    }
}
