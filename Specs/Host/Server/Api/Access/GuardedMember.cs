using System.Text;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Access;

/// <summary>A member in this process with every API on and auth enabled. The key "secret" and its lease 7 are beyond the user "u".</summary>
public class GuardedMember : IAsyncLifetime, IDisposable
{
    private readonly TempDir _dir = new();
    private readonly HttpClient _http = new();

    public EtcdServer Server { get; private set; } = null!;

    public int Port { get; } = FreePorts.Next();

    public int MetricsPort { get; } = FreePorts.Next();

    public int PeerPort { get; } = FreePorts.Next();

    public string UserToken { get; private set; } = string.Empty;

    public string RootToken { get; private set; } = string.Empty;

    /// <summary>Tokens of users with the root role that were then deleted, created again or given another password.</summary>
    public IReadOnlyList<(string Who, string Token)> RevokedTokens { get; private set; } = [];

    internal EtcdChannel Channel { get; private set; } = null!;

    public static string Basic(string credentials) => "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials));

    public async Task InitializeAsync()
    {
        string client = $"http://127.0.0.1:{Port}", peer = $"http://127.0.0.1:{PeerPort}";
        Server = await EtcdServer.StartAsync(
            [
                $"--data-dir={_dir.Path}/data", $"--listen-client-urls={client}", $"--advertise-client-urls={client}", $"--listen-peer-urls={peer}",
                $"--initial-advertise-peer-urls={peer}", $"--listen-metrics-urls=http://127.0.0.1:{MetricsPort}", "--enable-pprof",
                "--auth-token-ttl=3600", $"--auth-token={TokensOf(_dir.Path)}", GuardedServer.CheapHashes,
            ],
            NullLoggerFactory.Instance);
        Channel = await EtcdChannel.ConnectAsync("127.0.0.1", Port);
        string[] revoked = ["deleted", "recreated", "changed"];
        foreach (var name in revoked)
        {
            await GuardedServer.AddUserAsync(Channel, name, "pw", "root");
        }

        await GuardedServer.EnableWithUserAsync(Channel);
        foreach (var name in revoked)
        {
            RevokedTokens = [.. RevokedTokens, ($"a {name} user", (await GuardedServer.LoginAsync(Channel, name, "pw"))[0].Value)];
        }

        await ChangeUsersAsync("user/delete", """{"name":"deleted"}""");
        await ChangeUsersAsync("user/delete", """{"name":"recreated"}""");
        await ChangeUsersAsync("user/add", """{"name":"recreated","password":"pw"}""");
        await ChangeUsersAsync("user/grant", """{"user":"recreated","role":"root"}""");
        await ChangeUsersAsync("user/changepw", """{"name":"changed","password":"other"}""");
        UserToken = (await GuardedServer.LoginAsync(Channel, "u", "pw"))[0].Value;
        await ResetAsync();
    }

    /// <summary>Calls a method under <c>/v3/auth/</c> as root. That outdates every JWT.</summary>
    public async Task ChangeUsersAsync(string path, string body)
        => Assert.Equal(200, (await SendAsync("POST", "/v3/auth/" + path, (await GuardedServer.LoginAsync(Channel, "root", "root"))[0].Value, body)).Status);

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
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing)
    {
        _http.Dispose();
        _dir.Dispose();
    }

    protected virtual string TokensOf(string directory) => "simple";
}
