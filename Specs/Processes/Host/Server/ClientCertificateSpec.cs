using System.Text.Json;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Members whose listeners have server-only certificates, and which dial with client-only ones.</summary>
public sealed class ClientCertificateSpec : IDisposable
{
    private readonly Node[] _nodes = [new(), new()];
    private readonly TestAuthority _authority;
    private readonly IssuedCertificate _server;
    private readonly IssuedCertificate _client;

    public ClientCertificateSpec()
    {
        _authority = new TestAuthority(_nodes[0].Directory, "ca");
        _server = _authority.Issue("server", isClient: false);
        _client = _authority.Issue("client", isServer: false);
    }

    public void Dispose()
    {
        _authority.Dispose();
        Array.ForEach(_nodes, static node => node.Dispose());
    }

    [Fact]
    public async Task Peers_and_the_dashboard_reach_other_members_with_the_client_certificates()
    {
        await using ServerRun first = Start(0);
        await using ServerRun second = Start(1);
        await Task.WhenAll(first.ServesAsync(), second.ServesAsync());

        using var http = new HttpClient { DefaultRequestHeaders = { { "Dashboard-Request", "1" } } };
        await Poll.UntilAsync("the status of both members", TimeSpan.FromMinutes(1), async () =>
        {
            using HttpResponseMessage response = await http.PostAsync(new Uri($"{_nodes[0].ClientUrl}/dashboard/api/cluster"), JsonContent());
            string body = await response.Content.ReadAsStringAsync();
            using var overview = JsonDocument.Parse(body);
            Assert.True(overview.RootElement.GetProperty("members").EnumerateArray().Count(static member => member.TryGetProperty("status", out _)) == 2, body);
            return true;
        });
    }

    [Theory]
    [InlineData("peer-client")]
    [InlineData("client")]
    public async Task Missing_client_certificate_prevents_the_start(string prefix)
    {
        await using ServerRun run = Start(0, $"--{prefix}-cert-file=nowhere.pem");
        Assert.Equal(1, await run.ExitCodeAsync());
        Assert.Contains("nowhere.pem", run.Errors[^1], StringComparison.Ordinal);
    }

    private static StringContent JsonContent() => new("{}", null, "application/json");

    private static string PeerUrl(Node node) => $"https://127.0.0.1:{node.PeerPort}";

    private ServerRun Start(int index, params string[] more)
    {
        Node node = _nodes[index];
        string secure = $"https://127.0.0.1:{FreePorts.Next()}";
        return ServerRun.Start(node.Arguments(
        [
            "--name", $"m{index}", "--initial-cluster", string.Join(',', _nodes.Select(static (one, i) => $"m{i}={PeerUrl(one)}")),
            "--listen-client-urls", $"{node.ClientUrl},{secure}", "--advertise-client-urls", secure,
            "--listen-peer-urls", PeerUrl(node), "--initial-advertise-peer-urls", PeerUrl(node),
            .. TlsFlags(string.Empty), .. TlsFlags("peer-"), .. more,
        ]));
    }

    private string[] TlsFlags(string side) =>
    [
        $"--{side}cert-file", _server.CertificatePath, $"--{side}key-file", _server.KeyPath, $"--{side}trusted-ca-file", _authority.Path,
        $"--{side}client-cert-file", _client.CertificatePath, $"--{side}client-key-file", _client.KeyPath,
    ];
}
