using System.Diagnostics;
using System.Net.Sockets;
using ActorEtcd.Specs.Host.Tools.Diagnose;
using ActorEtcd.Specs.Processes.Chaos;
using ActorEtcd.Specs.Processes.Chaos.Matrix;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Diagnose;

/// <summary>
/// <c>actor-etcd diagnose</c> under the lasting faults of the fault matrix, under load, and against etcd.
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class DiagnoseFaultsSpec
{
    /// <param name="causes">Those that may come first, separated by blanks.</param>
    /// <param name="culprit">The member to be named, counted from the leader before the fault.</param>
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("leader-kill.3", "unreachable", 0)]
    [InlineData("follower-stop.3", "unreachable", 1)]
    [InlineData("leader-freeze.3", "unreachable", 0)]
    [InlineData("follower-freeze.3", "unreachable", 1)]
    [InlineData("leader-isolate.3", "cut_off", 0)]
    [InlineData("follower-isolate.3", "cut_off", 1)]
    [InlineData("leader-cut-link.3", "link_down", 0)]
    [InlineData("follower-cut-link.3", "link_down", 1)]
    [InlineData("leader-packet-loss.3", "slow_link", 0)]
    [InlineData("follower-packet-loss.3", "slow_link", 1)]
    [InlineData("leader-slow-disk.3", "slow_disk", 0)]
    [InlineData("follower-slow-disk.3", "slow_disk", 1)]
    [InlineData("leader-hung-disk.3", "stalled_disk", 0)]
    [InlineData("follower-hung-disk.3", "stalled_disk", 1)]
    [InlineData("leader-full-disk.3", "full_disk", 0)]
    [InlineData("follower-full-disk.3", "full_disk", 1)]
    [InlineData("follower-catch-up.3", "lagging slow_link", 1)]
    [InlineData("leader-kill-on-slow-disks.3", "unreachable", 0)]
    [InlineData("leader-slow-disk-bare-quorum.3", "unreachable", 2)]
    [InlineData("leader-kill.pair", "unreachable", 0)]
    [InlineData("follower-freeze.pair", "unreachable", 1)]
    [InlineData("leader-unplug.pair", "link_down", 0)]
    [InlineData("follower-mute.pair", "link_down", 1)]
    [InlineData("leader-hung-disk.pair", "stalled_disk", 0)]
    [InlineData("follower-full-disk.pair", "full_disk", 1)]
    [InlineData("arbiter-down.pair", "arbiter", 0)]
    [InlineData("arbiter-silent.pair", "arbiter", 0)]
    [InlineData("leader-outdated.pair", "unreachable", 1)]
    public async Task Lasting_fault_is_the_first_finding_until_it_is_healed(string cell, string causes, int culprit)
    {
        await using MatrixArbiter? arbiter = cell.Split('.')[1] == "pair" ? new MatrixArbiter() : null;
        await using ChaosCluster cluster = await ChaosCluster.StartAsync(
            MatrixCell.SettingsOf(cell.Split('.')[1], arbiter));
        var log = new ChaosLog();
        PairFaults? pair = arbiter is null ? null : new PairFaults(cluster, arbiter, log);
        await using var faults = new MatrixFaults(cluster, log, cell.Split('.')[0], pair);
        await DiagnoseTool.UntilAsync(
            "every member", static result => result.Field("members").GetArrayLength() > 1, cluster.ToolFlags);
        await faults.PrepareAsync();
        MemberSettings expected = faults.ByRole.ElementAt(culprit).Settings;
        await using var load = new PutLoad(() => cluster.Members, pace: TimeSpan.FromMilliseconds(200));

        await Task.WhenAll(
            faults.InjectAsync(), DiagnoseTool.UntilAsync($"{causes} at {expected.Name}", NamesIt, cluster.ToolFlags));
        await faults.HealAsync();
        await DiagnoseTool.UntilAsync("", cluster.ToolFlags);

        // While no member serves, none lists the names.
        bool NamesIt(EtcdctlResult result)
            => result.Findings().FirstOrDefault()?.Split(' ') is [var cause, .. var members]
            && causes.Split(' ').Contains(cause)
            && (members.Contains(expected.Name)
                || $"{result.Field("findings")[0].GetProperty("evidence")}".Contains(
                    expected.ClientUrl, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Healthy_cluster_under_full_load_has_no_finding()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd, "--auto-compaction-retention=10s");
        string endpoints = $"--endpoints={cluster.Endpoints}";
        await DiagnoseTool.UntilAsync("", endpoints);
        string program = SpecEnvironment.ActorEtcdBinary ?? Path.Combine(AppContext.BaseDirectory, "actor-etcd");
        await using var load = new ChildProcess(
            new ProcessStartInfo(program),
            ["bench", "put", endpoints, "--conns=50", "--clients=500", "--total=1000000000"]);
        await DiagnoseTool.UntilAsync("the load", static result => Applied(result) > 20_000, endpoints);

        List<EtcdctlResult> results = [];
        while (results.Count < 10)
        {
            results.Add(await DiagnoseTool.RunAsync(endpoints, "-w", "json"));
        }

        Assert.All(results, static result => Assert.True(result.ExitCode == 0, result.All));
        Assert.True(load.IsRunning && Applied(results[^1]) > Applied(results[0]), load.Log);

        static long Applied(EtcdctlResult result) => result.Field("members")[0].GetProperty("applied").GetInt64();
    }

    [Fact]
    public async Task Restart_is_a_finding_after_a_kill_and_after_the_fourth_orderly_stop()
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        MemberProcess member = server.Process;
        string[] flags = [$"--endpoints={member.Endpoint}", DiagnoseTool.Patient, "-w", "json"];
        await member.KillAsync();
        await StartUntilReadyAsync();
        Assert.Equal([$"restarted {member.Settings.Name}"], (await DiagnoseTool.RunAsync(flags)).Findings());

        for (var stops = 1; stops <= 4; stops++)
        {
            await member.TerminateAsync();
            await StartUntilReadyAsync();
            string[] expected = stops < 4 ? [] : [$"restart_loop {member.Settings.Name}"];
            Assert.Equal(expected, (await DiagnoseTool.RunAsync(flags)).Findings());
        }

        // A member can serve a read before it is ready, which would be a finding of its own.
        async Task StartUntilReadyAsync()
        {
            await member.StartAndWaitAsync();
            using var http = new HttpClient();
            await Poll.UntilAsync("the member to be ready", TimeSpan.FromSeconds(60), async () =>
            {
                using HttpResponseMessage ready = await http.GetAsync(new Uri($"{member.Settings.ClientUrl}/readyz"));
                return ready.IsSuccessStatusCode;
            });
        }
    }

    [NativeFact]
    public async Task Member_without_file_descriptors_logs_that_and_is_found_once_it_has_some()
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        MemberProcess member = server.Process;
        string[] flags = [$"--endpoints={member.Endpoint}", DiagnoseTool.Patient, "-w", "json"];

        // What happens before a serving member's first sample is part of its start, and no symptom.
        Assert.Empty((await DiagnoseTool.RunAsync(flags)).Findings());
        await LimitOpenFilesAsync(1);
        foreach (int port in (int[])[member.Settings.ClientPort, member.Settings.PeerPort])
        {
            // A listener that is waiting has already been given the descriptor for one connection.
            using TcpClient first = new("127.0.0.1", port), second = new("127.0.0.1", port);
            string line = $"cannot accept connections on 127.0.0.1:{port}: too many open files";
            await Poll.UntilAsync(
                line,
                TimeSpan.FromSeconds(60),
                () => Task.FromResult(member.Log.Contains(line, StringComparison.Ordinal)));
        }

        await LimitOpenFilesAsync(1024);
        Assert.Equal($"open_files {member.Settings.Name}", (await DiagnoseTool.RunAsync(flags)).Findings().First());

        async Task LimitOpenFilesAsync(int limit)
        {
            await using var prlimit = new ChildProcess(
                new ProcessStartInfo("prlimit"), [$"--pid={member.ProcessId}", $"--nofile={limit}:"]);
            Assert.Equal(0, await prlimit.ExitCodeAsync());
        }
    }

    [Fact]
    public async Task Cluster_of_etcd_is_diagnosed_from_its_status_and_metrics()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.Etcd);
        string[] flags = [$"--endpoints={cluster.Members[0].Endpoint}", DiagnoseTool.Patient];
        EtcdctlResult healthy = await DiagnoseTool.UntilAsync("", flags);
        Assert.StartsWith(
            "etcd 3.", healthy.Field("members")[2].GetProperty("release").GetString(), StringComparison.Ordinal);

        await cluster.Members[2].KillAsync();
        await DiagnoseTool.UntilAsync("unreachable infra2, no_tolerance", flags);
        await cluster.Members[1].KillAsync();
        await DiagnoseTool.UntilAsync("unreachable infra1 infra2, no_quorum", flags);
    }

    /// <summary>The JIT runtime aborts if it has no file descriptor for a new thread.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class NativeFactAttribute : FactAttribute
    {
        public NativeFactAttribute() => Skip =
            SpecEnvironment.ActorEtcdBinary is { } program && !File.Exists($"{program}.dll")
                ? null
                : "ACTOR_ETCD_BINARY does not name the published program";
    }
}
