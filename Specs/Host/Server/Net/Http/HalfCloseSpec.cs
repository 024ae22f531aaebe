using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Http;

/// <summary>What a handler sees when an HTTP/1 client closes its connection, or only its sending side.</summary>
public sealed class HalfCloseSpec
{
    private static readonly TimeSpan WaitTimeout = GrpcTestClient.WaitTimeout;

    [Theory]
    [InlineData("/v3/watch", false, true)]
    [InlineData("/v3/watch", true, false)]
    [InlineData("/v3/lock/lock", false, false)]
    [InlineData("/v3beta/election/campaign", false, false)]
    public async Task Waiting_request_ends_after_a_grace_unless_it_is_reset_or_waits_for_a_lock(
        string path, bool resets, bool hasGrace)
    {
        var waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = new TaskCompletionSource<TimeSpan>();
        await using var server = await StartAsync(path, async call =>
        {
            var began = Stopwatch.GetTimestamp();
            waiting.SetResult();
            await Task.Delay(Timeout.Infinite, call.Aborted).ContinueWith(
                _ => ended.SetResult(Stopwatch.GetElapsedTime(began)), TaskScheduler.Default);
        });

        using (var client = await SendAsync(server, $"POST {path} HTTP/1.0\r\n\r\n"))
        {
            await waiting.Task.WaitAsync(WaitTimeout);
            client.LingerState = new LingerOption(resets, seconds: 0);
        }

        var waited = await ended.Task.WaitAsync(WaitTimeout);
        Assert.Equal(hasGrace, waited > TimeSpan.FromSeconds(1.5));
    }

    private static Task<GrpcTestServer> StartAsync(string path, HttpHandler handler)
        => GrpcTestServer.StartAsync(static _ => { }, routes: router => router.Map(path, handler));

    private static async Task<Socket> SendAsync(GrpcTestServer server, string request)
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(server.EndPoint);
        await client.SendAsync(Encoding.ASCII.GetBytes(request));
        return client;
    }
}
