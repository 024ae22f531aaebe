using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos;
using ActorEtcd.Specs.Processes.Host.Server.Dashboard;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Access;

public sealed class AuditTrailSpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Writes_and_refusals_are_recorded_without_values_or_passwords()
    {
        using var dir = new TempDir();
        var file = Path.Combine(dir.Path, "audit.log");
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes, $"--audit-log={file}");
        await GuardedServer.EnableWithUserAsync(server.Channel);
        var token = (await GuardedServer.LoginAsync(server.Channel, "u", "pw"))[0].Value;
        using var http = new HttpClient();
        async Task PostAsync(string path, string body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{server.Process.Endpoint}{path}") { Content = new StringContent(body) };
            request.Headers.TryAddWithoutValidation("Authorization", token);
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
            await reader.ReadLineAsync();
        }

        string Text(string text) => $"\"{Convert.ToBase64String(Encoding.UTF8.GetBytes(text))}\"";
        string Put(string key) => $"{{\"request_put\":{{\"key\":{Text(key)}}}}}";
        await PostAsync("/v3/kv/put", $"{{\"key\":{Text("own/\"\n{")},\"value\":{Text("classified")}}}");
        await PostAsync("/v3/kv/put", """{"key":"b3duL/8="}""");
        await PostAsync("/v3/kv/txn", $"{{\"success\":[{Put("own/then")}],\"failure\":[{Put("own/else")}]}}");
        await PostAsync("/v3/kv/range", $"{{\"key\":{Text("own/read")}}}");
        await PostAsync("/v3/kv/range", $"{{\"key\":{Text("secret")}}}");
        await PostAsync("/v3/watch", $"{{\"create_request\":{{\"key\":{Text("watched")}}}}}");
        await PostAsync("/v3/auth/authenticate", """{"name":"root","password":"classified"}""");
        await PostAsync("/v2/keys/k?value=classified", string.Empty);
        await server.Process.TerminateAsync();

        var text = await File.ReadAllTextAsync(file);
        var records = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!).ToArray();
        Assert.Equal(
            [
                "u KV.Put own/\"\n{ 2 ok", "u KV.Put b3duL/8= 3 ok", "u KV.Txn own/then 4 ok", "u KV.Range secret  refused", "u Watch.Watch watched  refused",
                "root Auth.Authenticate   refused", "u POST /v2/keys/k   refused", " audit.stop   ok",
            ],
            records[^8..].Select(static record =>
                $"{record["user"]} {record["operation"]} {string.Join(',', (record["keys"]?.AsArray() ?? []).Select(static key => key!["key"] ?? key["key_base64"]))} {record["revision"]} {record["outcome"]}"));
        Assert.All(records[^8..^1], static record => Assert.StartsWith("127.0.0.1:", (string)record["address"]!, StringComparison.Ordinal));
        Assert.DoesNotContain("classified", text + server.Process.Log, StringComparison.Ordinal);
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Assert.DoesNotContain(token, text + server.Process.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_logins_and_administration_are_logged_by_default()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await GuardedServer.EnableWithUserAsync(server.Channel);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.Process.Endpoint}/v3/") };
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", (await GuardedServer.LoginAsync(server.Channel, "root", "root"))[0].Value);
        (await http.PostAsync(new Uri("auth/authenticate", UriKind.Relative), new StringContent("""{"name":"eve:secret"}"""))).Dispose();
        (await http.PostAsync(new Uri("cluster/member/add", UriKind.Relative), new StringContent($$"""{"isLearner":true,"peerURLs":["http://127.0.0.1:{{FreePorts.Next()}}"]}"""))).Dispose();

        string[][] expected =
        [
            ["Auth.UserGrantRole", "\"target_user\":\"u\",\"role\":\"r\""], ["enabled authentication"], ["failed to log in", "\"user\":\"eve:***\""],
            ["Cluster.MemberAdd", "\"user\":\"root\"", "member_id"],
        ];
        await Poll.UntilAsync("the log lines", Within, () => Task.FromResult(expected.All(parts => server.Process.Log.Split('\n')
            .Any(line => parts.Append("\"address\":\"127.0.0.1:").All(part => line.Contains(part, StringComparison.Ordinal))))));
    }

    [Fact]
    public async Task Call_that_needs_no_user_and_is_cancelled_is_no_refusal()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes, "--audit-log=log");
        await GuardedServer.EnableAsync(server.Channel);
        await using (var health = server.Channel.ServerStreaming(RawMethod.Of(Rpcs.HealthWatch.Service, Rpcs.HealthWatch.Method), ReadOnlyMemory<byte>.Empty))
        {
            await health.ReadAsync();
        }

        await server.Process.TerminateAsync();

        Assert.Empty(RecordsOf(server.Process, "Health.Watch"));
    }

    [Fact]
    public async Task Snapshot_from_the_dashboard_is_recorded_with_its_user_and_address()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes, "--audit-log=log");
        await GuardedServer.EnableAsync(server.Channel);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.Process.Endpoint}/dashboard/api/") };
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", (await GuardedServer.LoginAsync(server.Channel, "root", "root"))[0].Value);
        http.DefaultRequestHeaders.Add("Dashboard-Request", "1");
        using var issued = await http.PostAsJsonAsync("snapshot", new JsonObject());
        var ticket = JsonNode.Parse(await issued.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["ticket"];
        http.DefaultRequestHeaders.Clear();
        Assert.NotEmpty(await http.GetByteArrayAsync(new Uri($"snapshot/{ticket}", UriKind.Relative)));
        await server.Process.TerminateAsync();

        // One call checks the permission, and one downloads.
        var records = RecordsOf(server.Process, "Maintenance.Snapshot");
        Assert.Equal(2, records.Length);
        Assert.All(records, static record => Assert.Equal(("root", "127.0.0.1"), ((string)record["user"]!, ((string)record["address"]!).Split(':')[0])));
    }

    [Fact]
    public async Task Call_that_the_dashboard_passes_to_another_member_is_recorded_with_the_viewer()
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes, "--audit-log=log");
        var own = cluster.Members[0];
        await using var other = await cluster.Members[1].ConnectAsync();
        var id = (await other.UntilDoneAsync(EtcdMethods.Status, new StatusRequest())).Header.MemberId;
        await GuardedServer.EnableAsync(other);
        var root = (await GuardedServer.LoginAsync(other, "root", "root"))[0].Value;
        using var viewer = new DashboardClient(own.Endpoint);
        var defragment = $"member/{id}/v3/maintenance/defragment";
        await Poll.UntilAsync("the dashboard to reach the member", Within, async () =>
            (await viewer.PostAsync("api/cluster", token: null)).Status == 401
            && (await viewer.PostAsync("api/cluster", root)).Status == 200
            && (await viewer.PostAsync(defragment, root)).Status == 200);

        await viewer.PostAsync(defragment, token: null);
        await viewer.PostAsync($"member/{id}/v3/maintenance/transfer-leadership", token: null);
        var ticket = JsonNode.Parse((await viewer.PostAsync("api/snapshot", root, $$"""{"member":"{{id}}"}""")).Body)!["ticket"];
        Assert.NotEmpty(await viewer.GetAsync($"api/snapshot/{ticket}"));
        await own.TerminateAsync();

        string[] Seen(string operation) =>
            [.. RecordsOf(own, operation).Where(record => viewer.Addresses.Contains((string)record["address"]!)).Select(static record => $"{record["user"]} {record["outcome"]}")];
        Assert.Equal(["root ok", " refused"], Seen("Maintenance.Defragment").TakeLast(2));
        Assert.Equal([" refused"], Seen("Maintenance.MoveLeader"));
        Assert.Equal(["root ok", "root ok"], Seen("Maintenance.Snapshot"));
    }

    [Fact]
    public async Task Change_that_revokes_a_token_which_the_member_learned_late_is_recorded_with_its_user()
    {
        await using var cluster = await ChaosCluster.StartAsync(new() { Seed = 1, Length = TimeSpan.Zero, MemberArguments = [GuardedServer.CheapHashes] });
        var lagging = cluster.Members[0];
        await using var apart = await lagging.ConnectAsync();
        await using var current = await cluster.Members[1].ConnectAsync();
        await GuardedServer.EnableAsync(apart);
        var early = await GuardedServer.LoginAsync(apart, "root", "root");
        foreach (var peer in cluster.Members.Skip(1))
        {
            cluster.Links.Between(lagging.Settings.Name, peer.Settings.Name).Block();
            cluster.Links.Between(peer.Settings.Name, lagging.Settings.Name).Block();
        }

        await Poll.UntilAsync("the member to lose its leader", Within, async () => (await apart.UnaryAsync(EtcdMethods.Status, new StatusRequest(), metadata: early)).Leader == 0);
        var late = await GuardedServer.LoginAsync(current, "root", "root");
        var disabling = apart.UntilDoneAsync(AuthMethods.Disable, new AuthDisableRequest(), late);

        // This response shows that the member has received the request before it.
        await apart.UnaryAsync(EtcdMethods.Status, new StatusRequest(), metadata: early);
        cluster.Links.HealAll();
        await disabling;

        // An attempt that timed out can have been applied, and then its retry needs no user.
        await Poll.UntilAsync("a record with the user", Within, () => Task.FromResult(
            RecordsOf(lagging, "Auth.AuthDisable").Any(static record => (string?)record["user"] == "root")));
    }

    [Fact]
    public void Flood_of_failed_logins_is_counted_instead_of_logged()
    {
        using var lines = new MemoryStream();
        var time = new FakeTimeProvider();
        using var log = new LogWriter(lines, LogSeverity.Info, json: true, time);
        var trail = new AuditTrail(audit: null, log, time);
        var failure = new AuditRecord("Auth.Authenticate", address: null) { User = new string('x', 100_000), Outcome = AuditOutcome.Refused };
        for (var count = 0; count < 1000; count++)
        {
            trail.Add(failure, Auditing.Login);
        }

        time.Advance(TimeSpan.FromSeconds(1));
        trail.Add(failure, Auditing.Login);

        Assert.InRange(lines.Length, 1, 21 * 1024);
        Assert.Contains("\"omitted-before\":980", Encoding.UTF8.GetString(lines.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Blocked_or_full_output_delays_no_request_and_the_gap_counts_every_lost_record(bool blocks)
    {
        const int count = 3000;
        using var output = new FaultyOutput(blocks);
        using var log = new LogWriter(Stream.Null, LogSeverity.Info, json: true, TimeProvider.System);
        var audit = await AuditLog.StartAsync(() => output, log, new MetricRegistry().Counter("lost", "Lost records."), TimeProvider.System);
        await output.Failed.Task.WaitAsync(Within);
        var record = new AuditRecord("KV.Put", address: null) { Keys = { new("put", new string('k', 4096)) } };
        for (var index = 0; index < count; index++)
        {
            audit.Add(record);
        }

        output.Repaired.SetResult();

        // One more for audit.start.
        await Poll.UntilAsync("every record to be written or counted", Within, () => Task.FromResult(output.Written + output.Lost == count + 1));
        await audit.CloseAsync();
        Assert.InRange(output.Lost, 1, count + 1);
    }

    [Fact]
    public async Task File_that_cannot_be_opened_stops_the_start()
    {
        using var dir = new TempDir();
        using var log = new LogWriter(Stream.Null, LogSeverity.Info, json: true, TimeProvider.System);
        var settings = new AuditSettings(dir.Path, LogRotation.Parse("{}"));
        var failure = await Assert.ThrowsAsync<IOException>(() => AuditTrail.OpenAsync(settings, log, new MetricRegistry(), new FakeTimeProvider()));
        Assert.Contains("--audit-log", failure.Message, StringComparison.Ordinal);
    }

    private static JsonNode[] RecordsOf(MemberProcess member, string operation) =>
        [.. member.Log.Split('\n').Where(line => line.Contains($"\"{operation}\"", StringComparison.Ordinal)).Select(static line => JsonNode.Parse(line)!["request"]!)];

    private sealed class FaultyOutput(bool blocks) : LogOutput
    {
        public TaskCompletionSource Failed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Repaired { get; } = new();

        public long Written { get; private set; }

        public long Lost { get; private set; }

        public override void Write(LogSeverity severity, ReadOnlySpan<byte> line)
        {
            var isRepaired = Repaired.Task.IsCompleted;
            Failed.TrySetResult();
            if (!isRepaired && !(blocks && Repaired.Task.Wait(Within)))
            {
                throw new IOException("No space left on device");
            }

            foreach (var lost in Encoding.UTF8.GetString(line).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static text => JsonNode.Parse(text)!["lost"]))
            {
                (Written, Lost) = lost is null ? (Written + 1, Lost) : (Written, Lost + (long)lost);
            }
        }

        public override void Dispose()
        {
        }
    }
}
