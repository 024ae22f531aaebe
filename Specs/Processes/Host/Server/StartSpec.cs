using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Server start-up: readiness, log output and listeners.</summary>
public sealed partial class StartSpec
{
    private static readonly string[] ReadyPhrases =
        ["published {Name:", "enabled capabilities for version", "ready to serve client requests"];

    [Theory]
    [InlineData("info")]
    [InlineData("debug")]
    public async Task Json_log_of_a_whole_run_has_etcds_fields_and_no_error(string level)
    {
        using var node = new Node();
        await using ServerRun run = await node.ServeAsync("--log-level", level);
        await node.PutAsync("k", "v");
        Assert.Equal(0, await run.EndAsync());

        Assert.Empty(run.Output);
        Assert.All(run.Errors, line =>
        {
            using JsonDocument json = JsonDocument.Parse(line);
            JsonElement root = json.RootElement;
            Assert.Matches(Timestamp(), root.GetProperty("ts").GetString());
            Assert.NotEmpty(root.GetProperty("caller").GetString()!);
            Assert.NotEmpty(root.GetProperty("msg").GetString()!);
            Assert.Contains(root.GetProperty("level").GetString(), (string[])["debug", "info", "warn"]);
        });
    }

    // Clients treat a member without a name as not started.
    [DiskFaultsFact]
    public async Task First_response_reports_the_members_name_on_a_slow_disk_too()
    {
        using var dir = new TempDir();

        // Serving is delayed by at most two election timeouts, so use long ones for busy machines. A single member elects itself
        // immediately.
        MemberSettings settings = MemberSettings.Alone(dir.Path) with { ExtraArguments = ["--election-timeout", "20000"] };
        using var disk = new DiskFaults(dir.Path, settings.Name, settings.DataDir);
        disk.FlushTakes = TimeSpan.FromMilliseconds(100);
        await using MemberProcess member = MemberProcess.Of(ServerKind.ActorEtcd, settings with { Environment = disk.Environment });
        await member.StartAndWaitAsync();
        await using EtcdChannel channel = await member.ConnectAsync();
        MemberListResponse members = await channel.UnaryAsync(EtcdMethods.MemberList, new MemberListRequest());
        Assert.Equal(settings.Name, Assert.Single(members.Members).Name);
    }

    [Fact]
    public async Task Console_log_is_plain_lines_with_tabs()
    {
        using var node = new Node();
        await using ServerRun run = await node.ServeAsync("--log-format", "console");
        Assert.Equal(0, await run.EndAsync());

        Assert.All(run.Errors, line => Assert.Matches("^[^\t]+\t(info|warn)\t[^\t]+\t.+$", line));

        // Log fields, including lists, are JSON with spaces.
        string begun = run.Errors.First(static line => line.Contains("starting an etcd server", StringComparison.Ordinal));
        Assert.Contains($"\"listen-client-urls\": [\"{node.ClientUrl}\"]", begun, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_goes_to_standard_output_when_asked()
    {
        using var node = new Node();
        await using ServerRun run = ServerRun.Start(node.Arguments("--log-outputs", "stdout"));
        await Poll.UntilAsync(
            "the ready line on standard output",
            TimeSpan.FromSeconds(60),
            () => Task.FromResult(run.Output.Any(line => line.Contains(ReadyPhrases[^1], StringComparison.Ordinal))));
        Assert.Equal(0, await run.EndAsync());
        Assert.Empty(run.Errors);
    }

    [Fact]
    public async Task Ready_lines_come_in_order_and_clients_are_served_then()
    {
        using var node = new Node();
        await using ServerRun run = await node.ServeAsync();
        await node.PutAsync("k", "v");
        Assert.Equal(["k=v"], await node.ContentAsync());

        int[] places = [.. ReadyPhrases.Select(phrase => IndexOf(run, phrase))];
        Assert.Equal(places.Order(), places);
        Assert.Contains(" ClientURLs:[" + node.ClientUrl + "]} to cluster ", run.Errors[places[0]], StringComparison.Ordinal);
        Assert.True(IndexOf(run, " became leader at term ") < places[0]);
        Assert.True(Directory.Exists(node.MemberDir));
    }

    [Fact]
    public async Task Start_log_says_version_and_ports_and_nothing_of_the_engine()
    {
        using var node = new Node();
        await using ServerRun run = await node.ServeAsync();
        string address = node.ClientUrl["http://".Length..];
        Assert.Contains("\"etcd-version\":\"3.7.0\"", run.Errors[IndexOf(run, "starting an etcd server")], StringComparison.Ordinal);
        Assert.Contains($"\"address\":\"{address}\"", run.Errors[IndexOf(run, "serving client traffic insecurely")], StringComparison.Ordinal);
        Assert.True(IndexOf(run, "serving peer traffic") >= 0);
        Assert.Equal(0, await run.EndAsync());
        Assert.DoesNotContain(run.Errors, static line => line.Contains("akka", StringComparison.OrdinalIgnoreCase) || line.Contains("Remot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(ServerRun.SignalHangUp)]
    [InlineData(ServerRun.SignalUser1)]
    public async Task Signal_that_asks_daemons_for_a_new_log_does_not_end_the_server(int signal)
    {
        using var node = new Node();
        await using ServerRun run = await node.ServeAsync();
        run.Signal(signal);
        await node.PutAsync("k", "v");
        Assert.Equal(0, await run.EndAsync());
    }

    [Theory]
    [InlineData("2>&-")]
    [InlineData("<&- >&- 2>&-")]
    public async Task Server_serves_with_its_standard_streams_closed(string closing)
    {
        using var node = new Node();
        ProcessStartInfo server = ActorEtcdProcess.Executable();
        var shell = new ProcessStartInfo("/bin/sh");
        string[] start = ["-c", $"exec \"$0\" \"$@\" {closing}", server.FileName, .. server.ArgumentList];
        await using ServerRun run = ServerRun.Start(shell, start.Concat(node.Arguments()));
        await Poll.UntilAsync("a response", TimeSpan.FromSeconds(60), async () => await node.IsServingAsync());
        await node.PutAsync("k", "v");
        Assert.Equal(0, await run.EndAsync());
    }

    [Fact]
    public async Task Member_that_waits_for_the_others_at_its_first_start_exits_on_a_signal()
    {
        using var node = new Node();
        string others = $"{node.PeerUrl},b=http://127.0.0.1:{FreePorts.Next()},c=http://127.0.0.1:{FreePorts.Next()}";
        await using ServerRun run = ServerRun.Start(node.Arguments("--initial-cluster", "default=" + others, "--election-timeout", "45000"));
        await run.WaitForLineAsync("prober detected unhealthy status");

        var waited = Stopwatch.StartNew();
        Assert.Equal(0, await run.EndAsync());
        Assert.True(waited.Elapsed < TimeSpan.FromSeconds(30), $"it took {waited.Elapsed} to end");
    }

    [Fact]
    public async Task Ready_lines_wait_for_a_leader()
    {
        using var node = new Node();
        string others = $"{node.PeerUrl},b=http://127.0.0.1:{FreePorts.Next()},c=http://127.0.0.1:{FreePorts.Next()}";
        await using ServerRun run = ServerRun.Start(node.Arguments("--initial-cluster", "default=" + others));
        await run.WaitForLineAsync("failed to publish local member");

        Assert.DoesNotContain(run.Errors, line => ReadyPhrases.Any(phrase => line.Contains(phrase, StringComparison.Ordinal)));
        (int status, string body) = await node.GetAsync("/health");
        Assert.Equal(503, status);
        Assert.Equal("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n", body);
        Assert.Contains("\netcd_server_has_leader 0\n", (await node.GetAsync("/metrics")).Body, StringComparison.Ordinal);
        Assert.Equal(0, await run.EndAsync());
    }

    [Fact]
    public async Task Several_client_urls_serve_alike()
    {
        using var node = new Node();
        int second = FreePorts.Next();
        string both = $"{node.ClientUrl},http://localhost:{second}";
        await using ServerRun run = await node.ServeAsync("--listen-client-urls", both, "--advertise-client-urls", both);
        await node.PutAsync("k", "v");

        await using EtcdChannel channel = await EtcdChannel.ConnectAsync("127.0.0.1", second);
        await Node.PutAsync(channel, "l", "w");
        Assert.Equal(["k=v", "l=w"], await node.ContentAsync());
    }

    [Fact]
    public async Task Log_elsewhere_is_found_again_and_missed_when_forgotten()
    {
        using var node = new Node();
        string wal = Path.Combine(node.Directory, "elsewhere", "wal");
        await using (ServerRun first = await node.ServeAsync("--wal-dir", wal))
        {
            await node.PutAsync("k", "v");
            await first.KillAsync();
        }

        Assert.NotEmpty(Directory.EnumerateFiles(wal, "*.wal"));
        await using (ServerRun forgetful = await ServerRun.ToEndAsync(node.Arguments()))
        {
            Assert.Equal(1, await forgetful.ExitCodeAsync());
            Assert.Contains("write-ahead log is not in", Assert.Single(forgetful.Errors), StringComparison.Ordinal);
        }

        await using ServerRun second = await node.ServeAsync("--wal-dir", wal);
        Assert.Equal(["k=v"], await node.ContentAsync());
    }

    [Fact]
    public async Task Members_reach_each_other_through_any_of_their_peer_urls()
    {
        using var dir = new TempDir();
        int[] ports = [.. Enumerable.Range(0, 6).Select(_ => FreePorts.Next())];
        string initial = string.Join(',', Enumerable.Range(0, 6).Select(i => $"m{i / 2}=http://127.0.0.1:{ports[i]}"));
        var members = new List<ServerRun>();
        try
        {
            for (int i = 0; i < 3; i++)
            {
                string peers = $"http://127.0.0.1:{ports[2 * i]},http://127.0.0.1:{ports[(2 * i) + 1]}";
                string client = $"http://127.0.0.1:{FreePorts.Next()}";
                members.Add(ServerRun.Start(
                [
                    "--name", $"m{i}",
                    "--data-dir", Path.Combine(dir.Path, $"m{i}"),
                    "--listen-client-urls", client, "--advertise-client-urls", client,
                    "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
                    "--initial-cluster", initial,
                ]));
            }

            await Task.WhenAll(members.Select(member => member.ServesAsync()));
        }
        finally
        {
            foreach (ServerRun member in members)
            {
                await member.DisposeAsync();
            }
        }
    }

    private static int IndexOf(ServerRun run, string phrase)
    {
        int[] found = [.. run.Errors.Index().Where(line => line.Item.Contains(phrase, StringComparison.Ordinal)).Select(line => line.Index)];
        return Assert.Single(found);
    }

    [GeneratedRegex(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}(Z|[+-]\d{4})$")]
    private static partial Regex Timestamp();
}
