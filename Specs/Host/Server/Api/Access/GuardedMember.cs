using System.Text;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Server;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Access;

/// <summary>A member in this process with every API on and auth enabled. The key "secret" and its lease 7 are beyond the user "u".</summary>
public sealed class GuardedMember : IAsyncLifetime, IDisposable
{
    private readonly TempDir _dir = new();
    private readonly HttpClient _http = new();

    public EtcdServer Server { get; private set; } = null!;

    public int Port { get; } = FreePorts.Next();

    public int MetricsPort { get; } = FreePorts.Next();

    public int PeerPort { get; } = FreePorts.Next();

    public string UserToken { get; private set; } = string.Empty;

    public string RootToken { get; private set; } = string.Empty;

    internal EtcdChannel Channel { get; private set; } = null!;

    public static string Basic(string credentials) => "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials));

    public async Task InitializeAsync()
    {
        string client = $"http://127.0.0.1:{Port}", peer = $"http://127.0.0.1:{PeerPort}";
        Server = await EtcdServer.StartAsync(
            [
                $"--data-dir={_dir.Path}/data", $"--listen-client-urls={client}", $"--advertise-client-urls={client}", $"--listen-peer-urls={peer}",
                $"--initial-advertise-peer-urls={peer}", $"--listen-metrics-urls=http://127.0.0.1:{MetricsPort}", "--enable-pprof",
                "--auth-token-ttl=3600", GuardedServer.CheapHashes,
            ],
            NullLoggerFactory.Instance);
        Channel = await EtcdChannel.ConnectAsync("127.0.0.1", Port);
        await GuardedServer.EnableWithUserAsync(Channel);
        UserToken = (await GuardedServer.LoginAsync(Channel, "u", "pw"))[0].Value;
        await ResetAsync();
    }

    /// <summary>Undoes what root's calls can change.</summary>
    public async Task ResetAsync()
    {
        if (JsonNode.Parse((await SendAsync("POST", "/v3/auth/status", null, "{}")).Body)!["enabled"] is null)
        {
            await SendAsync("POST", "/v3/auth/enable", null, "{}");
            UserToken = (await GuardedServer.LoginAsync(Channel, "u", "pw"))[0].Value;
        }

        RootToken = (await GuardedServer.LoginAsync(Channel, "root", "root"))[0].Value;
        await SendAsync("POST", "/v3/lease/grant", RootToken, """{"ID":7,"TTL":3600}""");
        Assert.Equal(200, (await SendAsync("POST", "/v3/kv/put", RootToken, """{"key":"c2VjcmV0","lease":7}""")).Status);
    }

    /// <returns>The status, and the first line of the body, which may be a stream.</returns>
    public async Task<(int Status, string Body)> SendAsync(string method, string path, string? authorization, string? body = null, int? port = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{port ?? Port}{path}");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.Add("Dashboard-Request", "1");
        if (authorization is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        }

        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        return ((int)response.StatusCode, await reader.ReadLineAsync() ?? string.Empty);
    }

    public async Task DisposeAsync()
    {
        await Channel.DisposeAsync();
        await Server.StopAsync();
        await Server.DisposeAsync();
    }

    public void Dispose()
    {
        _http.Dispose();
        _dir.Dispose();
    }
}
