using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Specs.Host.Server.Api.Access;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Formats;

/// <summary>Today's server on a directory of a recording, in this process.</summary>
internal sealed class RecordedMember(Recording recording, EtcdServer server, string url) : IAsyncDisposable
{
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private string? _token;

    public string Url => url;

    public static async Task<RecordedMember> StartAsync(
        Recording recording, string name, int host, params string[] flags)
    {
        string client = $"http://{recording.Address(host)}:2379", peer = $"http://{recording.Address(host)}:2380";
        string[] all =
        [
            $"--name={name}", $"--data-dir={recording.At(name)}", $"--listen-client-urls={client}",
            $"--advertise-client-urls={client}", $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
            "--enable-v2", GuardedServer.CheapHashes, .. flags,
        ];
        return new(recording, await EtcdServer.StartAsync(all, NullLoggerFactory.Instance), client);
    }

    public static Task<EtcdctlResult> CtlAsync(params string[] arguments)
        => BackupTool.CaptureAsync(Stream.Null, console => CtlTool.RunAsync(arguments, console));

    public Task<EtcdctlResult> AsRootAsync(params string[] arguments)
        => CtlAsync([$"--endpoints={url}", "--user=root:root", .. arguments]);

    /// <summary>Each recorded user's password is its name.</summary>
    public async Task LoginAsync(string user = "root")
    {
        _token = null;
        string login = $$"""{"name":"{{user}}","password":"{{user}}"}""";
        _token = (string?)(await UntilAnsweredAsync("/v3/auth/authenticate", login))["token"];
    }

    /// <summary>Puts the recorded questions of these topics, and expects the answers that the release gave.</summary>
    public async Task AssertAnswersAsync(string file, params string[] topics)
    {
        var recorded = File.ReadLines(recording.At(file)).Select(static line => JsonNode.Parse(line)!)
            .ToLookup(static one => (string?)one["topic"]);
        foreach (string topic in topics)
        {
            Assert.NotEmpty(recorded[topic]);
            foreach (var one in recorded[topic])
            {
                var (path, body) = ((string)one["path"]!, one["body"]?.ToJsonString());
                var (expected, actual) = (one["answer"]!, await UntilAnsweredAsync(path, body));
                if (topic == "own")
                {
                    Assert.Equal((string?)expected["header"]!["cluster_id"], (string?)actual["header"]!["cluster_id"]);
                }

                Assert.Equal($"{path} {body} {Lasting(expected)}", $"{path} {body} {Lasting(actual)}");
            }
        }
    }

    /// <returns>The revision of the put.</returns>
    public async Task<long> PutAsync(string key)
    {
        var answer = await UntilAnsweredAsync("/v3/kv/put", KeyOf(key));
        return long.Parse((string)answer["header"]!["revision"]!, CultureInfo.InvariantCulture);
    }

    public async Task<bool> HasAsync(string key)
        => (await UntilAnsweredAsync("/v3/kv/range", KeyOf(key)))["kvs"] is not null;

    public async Task AssertPutIsRefusedAsync(string key, string reason)
        => Assert.Contains(reason, (await SendAsync("/v3/kv/put", KeyOf(key))).Body, StringComparison.Ordinal);

    public async Task<QuotaListResponse> QuotasAsync()
    {
        await using var channel = await EtcdChannel.ConnectAsync(new Uri(url).Host, new Uri(url).Port);
        return await channel.UntilDoneAsync(QuotaMethods.List, new QuotaListRequest(), [new("token", _token!)]);
    }

    public Task UntilMetricAsync(string line) => Poll.UntilAsync(
        line, WaitTimeout, async () => (await SendAsync("/metrics", null)).Body.Split('\n').Contains(line));

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await server.StopAsync();
        await server.DisposeAsync();
    }

    private static string KeyOf(string key)
        => $$"""{"key":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(key))}}"}""";

    // Headers describe the member and the moment, and a time to live counts down.
    private static string Lasting(JsonNode? node) => node switch
    {
        JsonArray items => $"[{string.Join(',', items.Select(Lasting))}]",
        JsonObject fields => "{" + string.Join(',', fields
            .Where(static field => field.Key is not ("header" or "TTL" or "ttl"))
            .OrderBy(static field => field.Key, StringComparer.Ordinal)
            .Select(static field => $"{field.Key}:{Lasting(field.Value)}")) + "}",
        _ => $"{node}",
    };

    // A member that has just started may have no leader yet, or not have cleared the recorded alarm.
    private async Task<JsonNode> UntilAnsweredAsync(string path, string? body)
    {
        var answer = (Status: 0, Body: "");
        await Poll.UntilAsync(
            path, WaitTimeout, async () => (answer = await SendAsync(path, body)).Status is < 500 and not 429);
        Assert.True(answer.Status == 200, $"{path} {body}: {answer}");
        return JsonNode.Parse(answer.Body)!;
    }

    private async Task<(int Status, string Body)> SendAsync(string path, string? body)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url + path);
        request.Content = body is null ? null : new StringContent(body);
        if (_token is not null)
        {
            bool isV2 = path.StartsWith("/v2", StringComparison.Ordinal);
            request.Headers.TryAddWithoutValidation("Authorization", isV2 ? GuardedMember.Basic("root:root") : _token);
        }

        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
