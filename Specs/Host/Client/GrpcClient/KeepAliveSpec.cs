using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Support;
using Xunit;
using StatusCode = ActorEtcd.Host.Client.Grpc.StatusCode;

namespace ActorEtcd.Specs.Host.Client.GrpcClient;

/// <summary>Keep-alive pings detect a dead server and keep the connection to an idle one.</summary>
public sealed class KeepAliveSpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(90);

    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> Watch =
        GrpcMethod.Encoded("specs.Silent", "Watch", static bytes => bytes.ToArray());

    [Fact]
    public async Task Call_to_a_server_that_acknowledges_no_ping_fails_as_unavailable()
    {
        await using var server = new BareServer(respondsToPings: false);
        await using GrpcChannel channel = await ConnectAsync(server, timeout: TimeSpan.FromMilliseconds(200));
        await using DuplexCall<ReadOnlyMemory<byte>, byte[]> watch = channel.Duplex(Watch);

        var lost = await Assert.ThrowsAsync<GrpcCallException>(() => watch.ReadAsync().AsTask().WaitAsync(Within));

        Assert.Equal((StatusCode.Unavailable, "keepalive ping failed to receive ACK within timeout"), (lost.Code, lost.Detail));
        Assert.False(channel.IsOpen);
    }

    [Theory]
    [InlineData(90)]
    [InlineData(0)]
    public async Task Server_that_acknowledges_pings_may_be_silent(int timeoutSeconds)
    {
        await using var server = new BareServer(respondsToPings: true);
        await using GrpcChannel channel = await ConnectAsync(server, TimeSpan.FromSeconds(timeoutSeconds));
        await using DuplexCall<ReadOnlyMemory<byte>, byte[]> watch = channel.Duplex(Watch);

        await Poll.UntilAsync("several pings", Within, () => Task.FromResult(server.Pings >= 3));

        Assert.True(channel.IsOpen);
    }

    [Fact]
    public async Task Server_is_not_pinged_while_no_call_is_open()
    {
        await using var server = new BareServer(respondsToPings: false);
        await using GrpcChannel channel = await ConnectAsync(server, timeout: Within);
        await using var clock = new BareServer(respondsToPings: true);
        await using GrpcChannel busy = await ConnectAsync(clock, timeout: Within);
        await using DuplexCall<ReadOnlyMemory<byte>, byte[]> watch = busy.Duplex(Watch);

        // A second connection serves as a clock: after several of its pings, a ping on the first would have been due.
        await Poll.UntilAsync("several pings", Within, () => Task.FromResult(clock.Pings >= 5));

        Assert.Equal(0, server.Pings);
        Assert.True(channel.IsOpen);
    }

    private static Task<GrpcChannel> ConnectAsync(BareServer server, TimeSpan timeout) => GrpcChannel.ConnectAsync(
        "127.0.0.1",
        server.Port,
        new GrpcChannelOptions { ConnectTimeout = Within, KeepAliveTime = TimeSpan.FromMilliseconds(50), KeepAliveTimeout = timeout });
}
