using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Server.Api.Services;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary><c>etcdctl top</c> against real servers. Rates expire, so each attempt of a poll sends its own requests.</summary>
public sealed class TopSpec(GuardedFixture guarded) : IClassFixture<GuardedFixture>
{
    private const string Root = "--user=root:root";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private SingleServer Server => guarded.Server;

    [Fact]
    public async Task Requests_over_grpc_and_json_count_by_prefix_user_and_address()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", guarded.User[0].Value);
        await Poll.UntilAsync("the load to show", Timeout, async () =>
        {
            await Server.Channel.UntilDoneAsync(EtcdMethods.Put, Put("own/load/grpc/k", 5000), guarded.User);
            using var body = new StringContent($$"""{"key":"{{Base64("own/load/json/k")}}"}""");
            (await http.PostAsync($"http://{Server.Process.Endpoint}/v3/kv/range", body)).EnsureSuccessStatusCode().Dispose();

            JsonNode top = await JsonAsync("own/load/");
            JsonNode written = top["prefixes"]!["rows"]![0]!;
            Assert.StartsWith("own/load/grpc/", Encoding.UTF8.GetString(Convert.FromBase64String((string)written["prefix"]!)), StringComparison.Ordinal);
            Assert.InRange((long)written["live_bytes"]!, 5000, 5100);
            Assert.True((double)written["requests_per_second"]! > 0);
            Assert.True((double)Row(top, "prefixes", "prefix", Base64("own/load/json/"))["requests_per_second"]! > 0);
            Assert.True((double)Row(top, "users", "name", "u")["received_bytes_per_second"]! >= 500);
            Assert.True((double)Row(top, "users", "name", "u")["sent_bytes_per_second"]! > 0);
            Assert.True((double)Row(top, "addresses", "name", "127.0.0.1")["received_bytes_per_second"]! >= 500);
            return true;
        });
    }

    [Fact]
    public async Task Watchers_count_until_they_are_cancelled_or_their_stream_ends()
    {
        await using var stream = Server.Channel.Duplex(EtcdMethods.Watch, metadata: guarded.User);
        foreach (string key in (string[])["own/watched/a", "own/watched/b", "forbidden/c"])
        {
            await stream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key) } });
            Assert.True((await stream.ReadAsync()).Created);
        }

        JsonNode top = await JsonAsync("own/");
        Assert.Equal(2, (int)Row(top, "prefixes", "prefix", Base64("own/watched/"))["watchers"]!);
        Assert.Equal(2, (int)Row(top, "users", "name", "u")["watchers"]!);
        await stream.WriteAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 0 } });
        await WatchersAsync(1);
        stream.Cancel();
        await WatchersAsync(0);

        Task WatchersAsync(int count) => Poll.UntilAsync(
            $"{count} watchers", Timeout, async () => (int)(await JsonAsync(""))["addresses"]!["total"]!["watchers"]! == count);
    }

    [Theory]
    [InlineData("--user=u:pw", 1, "etcdserver: permission denied")]
    [InlineData("", 1, "etcdserver: user name is empty")]
    [InlineData("--sort=colour", 128, "--sort must be one of size, live")]
    [InlineData("--limit=-1", 128, "--limit must not be negative")]
    [InlineData("--interval=1ms", 128, "--interval must be between")]
    [InlineData("a b", 128, "at most one prefix")]
    [InlineData("-w fields", 4, "use simple, json or table")]
    public async Task Other_users_and_bad_arguments_are_refused(string arguments, int exitCode, string error)
    {
        EtcdctlResult result = await TopAsync(Server, arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal((exitCode, ""), (result.ExitCode, result.Output));
        Assert.Contains(error, result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Terminal_gets_frames_that_fit_until_the_command_is_interrupted()
    {
        for (int i = 0; i < 20; i++)
        {
            await Server.Channel.UntilDoneAsync(EtcdMethods.Put, Put($"tall/{i}/k", 10), guarded.Root);
        }

        using var interruption = new CancellationTokenSource();
        using var limit = new CancellationTokenSource(Timeout);
        var output = new Pipe();
        var console = new CtlConsole
        {
            In = Stream.Null,
            Out = new CtlWriter(output.Writer.AsStream()),
            Error = new CtlWriter(Stream.Null),
            Environment = new Dictionary<string, string>(),
            TerminalRows = static () => 24,
            Interruption = () => interruption.Token,
        };
        Task<int> run = CtlTool.RunAsync(
            [.. Etcdctl.TimeoutOf("3"), $"--endpoints={Server.Process.Endpoint}", Root, "top", "tall/", "--interval=1s"], console);
        using var reader = new StreamReader(output.Reader.AsStream());
        List<string> frame = [(await reader.ReadLineAsync(limit.Token))!];
        while (await reader.ReadLineAsync(limit.Token) is { } line && !line.Contains("\e[H", StringComparison.Ordinal))
        {
            frame.Add(line);
        }

        await interruption.CancelAsync();
        Assert.Equal(0, await run.WaitAsync(Timeout));
        Assert.Equal(23, frame.Count);
        Assert.Contains(frame, static line => line.EndsWith("(other)", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Full_store_logs_its_largest_prefixes_and_top_still_responds()
    {
        await using SingleServer full = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--quota-backend-bytes=1000000");
        await full.Channel.UntilDoneAsync(EtcdMethods.Put, Put("small/k", 100_000));
        await full.Channel.UntilDoneAsync(EtcdMethods.Put, Put("large\e\n/k", 200_000));
        await Assert.ThrowsAsync<GrpcCallException>(() => full.Channel.UntilDoneAsync(EtcdMethods.Put, Put("refused", 900_000)));

        string line = await Poll.UntilAsync("the log line", Timeout, () => Task.FromResult(
            full.Process.Log.Split('\n').FirstOrDefault(static line => line.Contains("largest prefixes at alarm NOSPACE", StringComparison.Ordinal))));
        Assert.Contains("""large\\x1b\\n/""", line, StringComparison.Ordinal);
        Assert.Contains("small/", line, StringComparison.Ordinal);
        string table = (await TopAsync(full, "--cluster", "-w", "table")).Succeeded();
        Assert.Contains("of 977 KiB used", table, StringComparison.Ordinal);
        Assert.Matches("Memory quota: [1-9].* of [1-9].* on member [0-9a-f]+", table);
        Assert.Contains("""large\x1b\n/""", table, StringComparison.Ordinal);
        Assert.Contains("use at most 192 bytes", (await TopAsync(full, new string('k', 193))).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Etcd_is_named_as_unsupported_and_the_other_endpoints_are_shown()
    {
        await using SingleServer etcd = await SingleServer.StartAsync(ServerKind.Etcd);
        EtcdctlResult result = await CtlRun.RunAsync([$"--endpoints={etcd.Process.Endpoint},{Server.Process.Endpoint}", Root, "top"]);

        Assert.Equal(1, result.ExitCode);
        Assert.Equal($"Failed to get the usage of endpoint {etcd.Process.Endpoint} ({UsageReport.Unsupported})\n", result.Errors);
        Assert.Contains("Load: 1 member,", result.Output, StringComparison.Ordinal);
    }

    private static PutRequest Put(string key, int bytes) => new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[bytes]) };

    private static string Base64(string text) => ByteString.CopyFromUtf8(text).ToBase64();

    private static JsonNode Row(JsonNode top, string table, string field, string name)
        => top[table]!["rows"]!.AsArray().Single(row => (string?)row![field] == name)!;

    private static Task<EtcdctlResult> TopAsync(SingleServer server, params string[] arguments)
        => CtlRun.RunAsync([$"--endpoints={server.Process.Endpoint}", "top", .. arguments]);

    private async Task<JsonNode> JsonAsync(string prefix) => JsonNode.Parse((await TopAsync(Server, Root, "-w", "json", prefix)).Succeeded())!;
}
