using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>The proxy's <c>/metrics</c>, which anybody may request.</summary>
public sealed class ProxyMetricsSpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Metrics_of_a_member_are_streamed_instead_of_buffered()
    {
        using var member = new TcpListener(IPAddress.Loopback, FreePorts.Next());
        member.Start();
        await using ProxyProcess proxy = ProxyProcess.Start(ServerKind.ActorEtcd, member.LocalEndpoint.ToString()!);
        await Poll.UntilAsync("the proxy to start", Within, () => Task.FromResult(proxy.Log.Contains("started gRPC proxy", StringComparison.Ordinal)));
        using var http = new HttpClient { Timeout = Within };
        Task<Stream> metrics = http.GetStreamAsync(new Uri($"http://{proxy.Endpoint}/metrics"));

        using Socket scrape = await AcceptScrapeAsync(member).WaitAsync(Within);
        await scrape.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\nfirst 1\n"u8.ToArray());

        using var reader = new StreamReader(await metrics);
        Assert.Equal("first 1", await reader.ReadLineAsync().WaitAsync(Within));
    }

    // The proxy's gRPC connections arrive at the same port.
    private static async Task<Socket> AcceptScrapeAsync(TcpListener member)
    {
        while (true)
        {
            Socket connection = await member.AcceptSocketAsync();
            byte[] start = new byte[1];
            if (await connection.ReceiveAsync(start) == 1 && start[0] == 'G')
            {
                return connection;
            }

            connection.Dispose();
        }
    }
}
