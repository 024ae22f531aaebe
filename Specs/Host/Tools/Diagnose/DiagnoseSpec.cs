using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Host.Tools.Cli;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static ActorEtcd.Specs.Host.Tools.Diagnose.DiagnoseTool;

namespace ActorEtcd.Specs.Host.Tools.Diagnose;

/// <summary>The command against members in this process.</summary>
public sealed partial class DiagnoseSpec : IAsyncLifetime, IDisposable
{
    private readonly TempDir _dir = new();
    private readonly Dictionary<string, EtcdServer> _running = [];
    private readonly Dictionary<string, (int Client, int Peer)> _ports = "m1 m2 m3".Split(' ')
        .ToDictionary(static name => name, static _ => (FreePorts.Next(), FreePorts.Next()));

    [Fact]
    public async Task Cluster_that_loses_members_is_healthy_then_at_risk_then_not_serving()
    {
        await StartAsync(["m1", "m2", "m3"]);
        string[] first = [Endpoints("m1"), Patient];
        var healthy = await UntilAsync("", first);
        Assert.Equal(0, healthy.ExitCode);
        Assert.Equal(["healthy", "healthy", "healthy"], States(healthy));
        var missing = healthy.Field("checklist").EnumerateObject().Select(static item => item.Name);
        Assert.Equal(["client_tls", "peer_tls", "auth", "backup"], missing);

        await StopAsync("m3");
        var atRisk = await UntilAsync("unreachable m3, no_tolerance", first);
        Assert.Equal(1, atRisk.ExitCode);
        Assert.Equal(["healthy", "healthy", "unknown"], States(atRisk));

        await StopAsync("m2");
        await UntilAsync("unreachable m2 m3, no_quorum, no_leader m1", first);
        var text = await RunAsync(first);
        Assert.Equal(2, text.ExitCode);
        Assert.Matches(
            @"(?s)^MEMBER .*not serving\.\n\n1\. Each of m2 and m3 is unreachable\..*Evidence: .*actor-etcd recover",
            text.Output);

        // A login needs a quorum.
        var withoutLogin = await RunAsync(
            Endpoints("m1", "m2"), "--user=root:pw", "--command-timeout=4s", "-w", "json");
        Assert.Contains("cannot log in", withoutLogin.Errors, StringComparison.Ordinal);
        var causes = withoutLogin.Findings().Select(static finding => finding.Split(' ')[0]);
        Assert.Equal(["unreachable", "no_quorum", "no_leader"], causes);
    }

    [Fact]
    public async Task Member_that_has_failed_is_quoted_with_its_last_words()
    {
        await StartAsync(["m1", "m2", "m3"]);
        await UntilAsync("", Endpoints("m1"), Patient);
        await StopAsync("m3");
        await UntilAsync("unreachable m3, no_tolerance", Endpoints("m1"), Patient);
        string[] flags =
        [
            "--name=m3", $"--initial-advertise-peer-urls={Url(_ports["m3"].Peer)}",
            $"--initial-cluster={string.Join(',', _ports.Select(static one => $"{one.Key}={Url(one.Value.Peer)}"))}",
        ];
        var options = ServerOptionsReader.Read(
            FlagParser.Parse(ServerFlags.All, flags, new Dictionary<string, string>(), static _ => { }));

        await Poll.UntilAsync("the last words", TimeSpan.FromSeconds(60), async () =>
        {
            await LastWords.TellPeersAsync(options, "open /a b?c&d: permission denied");
            var first = $"{(await JsonAsync(Endpoints("m1"))).Field("findings")[0].GetProperty("logged")[0]}";
            return first.Contains("open /a b?c&d: permission denied", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Command_adds_no_log_entry_and_finds_an_alarm()
    {
        await StartAsync(["m1"]);
        await using var channel = await ConnectAsync();
        await UntilAsync("", Endpoints("m1"), Patient);
        var before = await channel.UntilDoneAsync(EtcdMethods.Status, new StatusRequest());
        await RunAsync(Endpoints("m1"), Patient);
        Assert.Equal(
            before.RaftIndex, (await channel.UntilDoneAsync(EtcdMethods.Status, new StatusRequest())).RaftIndex);

        var alarm = new AlarmRequest { MemberID = before.Header.MemberId, Alarm = AlarmType.Corrupt };
        alarm.Action = AlarmRequest.Types.AlarmAction.Activate;
        await channel.UntilDoneAsync(EtcdMethods.Alarm, alarm);
        Assert.Equal(2, (await UntilAsync("corrupt m1", Endpoints("m1"), Patient)).ExitCode);
    }

    [Fact]
    public async Task Bundle_has_status_and_metrics_but_no_key_value_or_secret()
    {
        string[] planted = ["planted-key", "planted-value", "planted-password", "planted-user", "planted-backup"];
        await StartAsync(["m1"], GuardedServer.CheapHashes, $"--backup-url={_dir.Path}/{planted[4]}");
        await using var channel = await ConnectAsync();
        var put =
            new PutRequest { Key = ByteString.CopyFromUtf8(planted[0]), Value = ByteString.CopyFromUtf8(planted[1]) };
        await channel.UntilDoneAsync(EtcdMethods.Put, put);
        await GuardedServer.AddUserAsync(channel, planted[3], planted[2], "root");
        await GuardedServer.EnableAsync(channel);
        var token = (await GuardedServer.LoginAsync(channel, planted[3], planted[2]))[0].Value;
        var file = Path.Combine(_dir.Path, "bundle.json");
        var variables = new Dictionary<string, string> { ["ETCDCTL_USER"] = $"{planted[3]}:{planted[2]}" };

        string[][] logins = [[], [$"--auth-jwt-token={token}"]];
        foreach (var login in logins)
        {
            var result = await RunAsync(
                login is [] ? variables : [], [Endpoints("m1"), Patient, "--bundle", file, .. login]);
            var bundle = await File.ReadAllTextAsync(file);
            Assert.All(
                ["\"tool\": \"ActorEtcd ", "\"raftIndex\"", "etcd_server_has_leader 1", "\"findings\"",
                    "failureTolerance"],
                part => Assert.Contains(part, bundle, StringComparison.Ordinal));
            var encoded = planted.Select(static text => ByteString.CopyFromUtf8(text[..9]).ToBase64());
            Assert.All(
                planted.Concat(encoded).Append(token),
                secret => Assert.DoesNotContain(secret, bundle + result.All, StringComparison.Ordinal));
        }

        // The status and the member list need a user.
        var anonymous = await UntilAsync("", Endpoints("m1"), Patient, "--bundle", file);
        Assert.DoesNotMatch("raftIndex|peerURLs", await File.ReadAllTextAsync(file));
        Assert.False(anonymous.Field("checklist").TryGetProperty("auth", out _));
    }

    [Fact]
    public async Task Refused_watcher_is_a_finding_whose_log_line_only_root_sees()
    {
        await StartAsync(["m1"], GuardedServer.CheapHashes, "--max-client-watchers=8");
        await using var channel = await ConnectAsync();
        await UntilAsync("", Endpoints("m1"), Patient);
        await using var watch = channel.Duplex(EtcdMethods.Watch);
        do
        {
            await watch.WriteAsync(new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8("k") } });
        }
        while (await watch.ReadAsync() is { Canceled: false });

        await channel.UntilDoneAsync(AuthMethods.UserAdd, new AuthUserAddRequest { Name = "plain", Password = "pw" });
        await GuardedServer.EnableAsync(channel);
        var file = Path.Combine(_dir.Path, "bundle.json");
        var root = await UntilAsync("refusals m1", Endpoints("m1"), Patient, "--user=root:root", "--bundle", file);
        var plain = await UntilAsync("refusals m1", Endpoints("m1"), Patient, "--user=plain:pw");
        Assert.Contains("refused client 127.0.0.1", root.Output, StringComparison.Ordinal);
        Assert.DoesNotMatch("refused client", plain.All + await File.ReadAllTextAsync(file));
        Assert.True(plain.Field("members")[0].TryGetProperty("read_ms", out _));
    }

    [Fact]
    public async Task Endpoints_of_two_clusters_are_told_apart()
    {
        await StartAsync(["m1"]);
        await StartAsync(["m2"]);
        var result = await UntilAsync("other_cluster", Endpoints("m1", "m2"), Patient);
        Assert.Contains($":{_ports["m2"].Client} is no member", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Endpoint_of_another_cluster_without_auth_does_not_cost_the_login()
    {
        await StartAsync(["m1"]);
        await StartAsync(["m2"]);
        await using var channel = await ConnectAsync();
        await GuardedServer.AddUserAsync(channel, "admin", "pw", "root");
        await GuardedServer.EnableAsync(channel);
        var result = await UntilAsync("other_cluster", Endpoints("m1", "m2"), Patient, "--user=admin:pw");
        Assert.Contains($":{_ports["m2"].Client} is no member", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_with_a_port_for_http_is_known_in_part_until_that_is_given()
    {
        var http = $"http://127.0.0.1:{_ports["m2"].Client}";
        await StartAsync(["m1"], $"--listen-client-http-urls={http}");
        await UntilAsync("unknown m1", Endpoints("m1"), Patient);
        await UntilAsync("", Endpoints("m1", "m2"), Patient);
        Assert.Equal(["unknown m1"], (await JsonAsync(Endpoints("m2"))).Findings());
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Backup_that_cannot_be_written_is_found()
    {
        var target = Path.Combine(_dir.Path, "backup");
        await StartAsync(["m1"], $"--backup-url={target}");
        await UntilAsync("", Endpoints("m1"), Patient);
        Directory.Move(target, target + ".moved");
        await File.WriteAllTextAsync(target, "");
        await using var channel = await ConnectAsync();
        await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8("k") });
        await UntilAsync("backup_behind m1", Endpoints("m1"), Patient);
    }

    [Fact]
    public async Task Endpoint_that_stays_silent_is_unknown_at_the_deadline()
    {
        using var silent = new TcpListener(IPAddress.Loopback, _ports["m1"].Client);
        silent.Start();
        var result = await RunAsync(Endpoints("m1"), "-w", "json").WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(2, result.ExitCode);
        Assert.Equal(["unknown"], States(result));
        Assert.Contains("timed out", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("m1", "takes no arguments")]
    [InlineData("--nothing", "unknown flag")]
    [InlineData("--write-out=fields", "simple or json")]
    [InlineData("--command-timeout=0s", "must be positive")]
    [InlineData("--bundle=", "name of a file")]
    [InlineData("--endpoints=http://me:planted@127.0.0.1:1", "give them with --user")]
    [InlineData("--endpoints=127.0.0.1:port", "invalid endpoint")]
    [InlineData("--endpoints=unix://", "invalid endpoint")]
    [InlineData("--endpoints=dns:///127.0.0.1:1", "invalid endpoint")]
    [InlineData("--endpoints=127.0.0.1:99999", "invalid endpoint")]
    public async Task Wrong_argument_has_an_exit_code_that_is_no_verdict(string argument, string reason)
    {
        var result = await RunAsync(Endpoints("m1"), argument);
        Assert.Equal((128, ""), (result.ExitCode, result.Output));
        Assert.Contains(reason, result.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain("planted", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Help_and_completion_know_the_command()
    {
        Assert.Matches("(?s)actor-etcd diagnose .*--bundle.*--endpoints", (await RunAsync("--help")).Succeeded());
        Assert.Contains("diagnose", ProgramTree.HelpText(), StringComparison.Ordinal);
        Assert.StartsWith(
            "--bundle", Completer.Lines(ProgramTree.Root(), ["diagnose", "--bu"]), StringComparison.Ordinal);
        Assert.StartsWith(
            "--endpoints", Completer.Lines(ProgramTree.Root(), ["diagnose", "--end"]), StringComparison.Ordinal);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_running.Keys.ToArray().Select(StopAsync));

    public void Dispose() => _dir.Dispose();

    private static IEnumerable<string> States(EtcdctlResult result)
        => result.Field("members").EnumerateArray().Select(static member => $"{member.GetProperty("state")}");

    private static Task<EtcdctlResult> JsonAsync(params string[] arguments)
        => RunAsync([Patient, "-w", "json", .. arguments]);

    private static string Url(int port) => $"http://127.0.0.1:{port}";

    private string Endpoints(params string[] names)
        => $"--endpoints={string.Join(',', names.Select(name => Url(_ports[name].Client)))}";

    private Task<EtcdChannel> ConnectAsync(string name = "m1")
        => EtcdChannel.ConnectAsync("127.0.0.1", _ports[name].Client);

    private async Task StartAsync(string[] names, params string[] flags)
    {
        var cluster = string.Join(',', names.Select(name => $"{name}={Url(_ports[name].Peer)}"));
        var servers = await Task.WhenAll(names.Select(name => EtcdServer.StartAsync(
            [
                $"--name={name}", $"--data-dir={_dir.Path}/{name}", $"--initial-cluster={cluster}",
                $"--listen-client-urls={Url(_ports[name].Client)}",
                $"--advertise-client-urls={Url(_ports[name].Client)}",
                $"--listen-peer-urls={Url(_ports[name].Peer)}",
                $"--initial-advertise-peer-urls={Url(_ports[name].Peer)}",
                .. flags,
            ],
            NullLoggerFactory.Instance)));
        foreach (var (name, server) in names.Zip(servers))
        {
            _running.Add(name, server);
        }
    }

    private async Task StopAsync(string name)
    {
        _running.Remove(name, out var server);
        await server!.StopAsync();
        await server.DisposeAsync();
    }
}
