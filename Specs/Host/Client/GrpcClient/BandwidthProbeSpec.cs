using ActorEtcd.Host.Client.GrpcClient;
using Xunit;

namespace ActorEtcd.Specs.Host.Client.GrpcClient;

/// <summary>
/// <c>bench</c> imitates grpc-go: concurrent requests share a packet, and each batch of responses triggers a WINDOW_UPDATE and a PING.
/// </summary>
public sealed class BandwidthProbeSpec
{
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Ping = 6;
    private const byte WindowUpdate = 8;

    private static readonly GrpcMethod<ReadOnlyMemory<byte>, int> Call = GrpcMethod.Encoded("specs.Bare", "Call", static bytes => bytes.Length);

    [Fact]
    public async Task Responses_are_credited_and_followed_by_a_ping()
    {
        await using var server = new BareServer(respondsToPings: true, respondsToCalls: true);
        await using GrpcChannel channel = await ConnectAsync(server, probes: true);

        await channel.UnaryAsync(Call, default);
        await channel.UnaryAsync(Call, default);

        // The first WINDOW_UPDATE and the SETTINGS ack are part of connection setup.
        Assert.Equal([Headers, Data, WindowUpdate, Ping, Headers, Data], FramesOfCalls(server).Take(6));
    }

    [Fact]
    public async Task Responses_while_a_ping_is_under_way_cost_nothing()
    {
        await using var server = new BareServer(respondsToPings: false, respondsToCalls: true);
        await using GrpcChannel channel = await ConnectAsync(server, probes: true);

        for (int i = 0; i < 5; i++)
        {
            await channel.UnaryAsync(Call, default);
        }

        Assert.Equal(1, server.Pings);
    }

    [Fact]
    public async Task Other_clients_send_no_pings()
    {
        await using var server = new BareServer(respondsToPings: true, respondsToCalls: true);
        await using GrpcChannel channel = await ConnectAsync(server, probes: false);

        await channel.UnaryAsync(Call, default);
        await channel.UnaryAsync(Call, default);

        Assert.Equal([Headers, Data, Headers, Data], FramesOfCalls(server));
    }

    private static IEnumerable<byte> FramesOfCalls(BareServer server) => server.Frames.SkipWhile(static type => type != Headers);

    private static Task<GrpcChannel> ConnectAsync(BareServer server, bool probes) => GrpcChannel.ConnectAsync(
        "127.0.0.1", server.Port, new GrpcChannelOptions { ConnectTimeout = TimeSpan.FromSeconds(90), ProbesBandwidth = probes });
}
