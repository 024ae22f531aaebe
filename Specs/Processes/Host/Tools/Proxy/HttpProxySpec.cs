using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Specs.Processes.Host.Server.Dashboard;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Proxy;

/// <summary>One client's request cannot take an endpoint from the others. The standalone dashboard forwards v2 keys as the v2 proxy does.</summary>
public sealed class HttpProxySpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("CONNECT /v2/keys/a", "405")]
    [InlineData("head /v2/keys/a", "405")]
    [InlineData("GET /v2/keys/dropped", "502")]
    public async Task Request_that_cannot_be_forwarded_fails_alone(string request, string status)
    {
        using var member = new TcpListener(IPAddress.Loopback, 0);
        member.Start();
        _ = ServeAsync(member);
        await using var proxy = await DashboardProcess.StartAsync($"{member.LocalEndpoint}");

        Assert.Equal((status, "200"), (await StatusAsync(proxy, request), await StatusAsync(proxy, "GET /v2/keys/a")));
    }

    private static async Task<string> StatusAsync(DashboardProcess proxy, string request)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(proxy.Address));
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{request} HTTP/1.1\r\nHost: {proxy.Address}\r\nDashboard-Request: 1\r\n\r\n"));
        using var reader = new StreamReader(client.GetStream());
        return (await reader.ReadLineAsync().WaitAsync(Within))!.Split(' ')[1];
    }

    // A member that closes the connection without a response if it dislikes the request.
    private static async Task ServeAsync(TcpListener member)
    {
        while (true)
        {
            _ = RespondAsync(await member.AcceptTcpClientAsync());
        }

        static async Task RespondAsync(TcpClient client)
        {
            using var connection = client;
            using var reader = new StreamReader(client.GetStream());
            bool isDropped = false;
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                isDropped |= line.Contains("dropped", StringComparison.Ordinal);
            }

            if (!isDropped)
            {
                await client.GetStream().WriteAsync("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
            }
        }
    }
}
