using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>SIGTERM to a member that has clients.</summary>
public sealed class GracefulStopSpec
{
    private const int WritersPerProtocol = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Member_stopped_under_load_responds_to_every_request_that_reached_it()
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri(server.Process.Settings.ClientUrl),
            Timeout = Timeout,
        };
        long[] acknowledged = new long[2 * WritersPerProtocol];
        Task load = Task.WhenAll(Enumerable.Range(0, acknowledged.Length).Select(writer => WriteUntilRefusedAsync(http, writer, acknowledged)));
        await Poll.UntilAsync("every writer to be busy", Timeout, () => Task.FromResult(load.IsFaulted || acknowledged.All(static count => count >= 10)));

        Assert.Equal(0, await server.Process.TerminateAsync());
        await load;

        // Each put raises the revision by one, so none was lost, repeated or applied without a response.
        await server.Process.StartAndWaitAsync();
        await using EtcdChannel channel = await server.Process.ConnectAsync();
        RangeResponse after = await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("k") });
        Assert.Equal(1 + acknowledged.Sum(), after.Header.Revision);
    }

    [Fact]
    public async Task Watch_through_the_proxy_that_requires_a_leader_survives_a_restart_of_the_only_member()
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        await using ProxyProcess proxy = await ProxyProcess.StartAsync(ServerKind.ActorEtcd, server.Process.Endpoint);
        await using EtcdChannel channel = await proxy.ConnectAsync();
        ByteString key = ByteString.CopyFromUtf8("k");
        await using ProxiedWatch watch = await ProxiedWatch.StartAsync(channel, new WatchCreateRequest { Key = key }, [new("hasleader", "true")]);

        Assert.Equal(0, await server.Process.TerminateAsync());

        // The member stays down for longer than the proxy takes to act on a lost leader.
        await Assert.ThrowsAsync<GrpcCallException>(() => channel.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = key }, TimeSpan.FromSeconds(1.5)));
        await server.Process.StartAndWaitAsync();
        await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = key });

        await watch.UntilAsync("the event after the restart", static seen => seen.Events.Count > 0);
    }

    /// <summary>Uses HTTP/2 or HTTP/1.1 of .NET's own client. The only failure allowed is a refused connection, which carries no request.</summary>
    private static async Task WriteUntilRefusedAsync(HttpClient http, int writer, long[] acknowledged)
    {
        try
        {
            while (true)
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/kv/put")
                {
                    Version = writer < WritersPerProtocol ? HttpVersion.Version20 : HttpVersion.Version11,
                    VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                    Content = new StringContent("""{"key":"aw=="}"""),
                };
                using HttpResponseMessage response = await http.SendAsync(request);
                Assert.Equal(HttpStatusCode.OK, response.StatusCode);
                Interlocked.Increment(ref acknowledged[writer]);
            }
        }
        catch (HttpRequestException failure) when (failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            // The member has stopped listening.
        }
    }
}
