using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Tools.Demo;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Demo;

/// <summary>The demo's commands, and its isolation from real servers. <see cref="Repo.PageCommandsSpec"/> runs the tutorial.</summary>
public sealed class DemoSpec : IDisposable
{
    private const string AllWrite = @"(\nm\d .* writing){3}";

    private readonly TempDir _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Fact]
    public async Task Member_after_a_restart_has_its_files_and_after_a_wipe_recovers_without_them()
    {
        await using var demo = await DemoRun.StartAsync(_temporary);
        string marker = Path.Combine(demo.Root, "m1.etcd", "marker");
        await File.WriteAllTextAsync(marker, "");

        Assert.Matches(@"m1 +- +down", await demo.TypeAsync("kill m1"));
        Assert.Contains("Fewer than two", await demo.TypeAsync("kill m2"), StringComparison.Ordinal);
        await demo.UntilStatusAsync(@"m3 +\d+ +leaderless +0 ");
        await demo.TypeAsync("restart");
        await demo.UntilStatusAsync(AllWrite);
        Assert.True(File.Exists(marker));

        await demo.TypeAsync("wipe m1");
        await demo.UntilStatusAsync(AllWrite);
        Assert.False(File.Exists(marker));
    }

    [Fact]
    public async Task Pair_continues_after_the_loss_of_a_member_and_then_of_the_arbiter()
    {
        await using var demo = await DemoRun.StartAsync(_temporary, wrap: static start =>
        {
            start.ArgumentList.Add("--pair");
            return start;
        });
        await demo.UntilStatusAsync("Pair: protected");

        await demo.TypeAsync("kill m1");
        await demo.UntilStatusAsync("Pair: alone");
        await demo.TypeAsync("kill arbiter");

        await demo.UntilStatusAsync(@"m2 +\d+ +leader .* writing\narbiter +- +down");
    }

    [Fact]
    public async Task Command_that_does_not_apply_is_refused_and_the_demo_continues()
    {
        await using var demo = await DemoRun.StartAsync(_temporary);
        int[] members = demo.LiveMembers();

        foreach (string command in new[] { "explode", "kill", "kill m4", "wipe ..", "wipe m1 m2", "resume", "resume m1", "restart" })
        {
            Assert.Contains("Error: ", await demo.TypeAsync(command), StringComparison.Ordinal);
        }

        Assert.Equal(members, demo.LiveMembers());
        await demo.Input.WriteLineAsync("quit");
        Assert.Equal(0, await demo.ExitCodeAsync());
    }

    [Fact]
    public async Task Demo_with_a_relative_temporary_directory_keeps_the_data_where_it_says()
    {
        await using var demo = await DemoRun.StartAsync(_temporary, wrap: start =>
            new ProcessStartInfo("env", ["-C", _temporary.Path, "TMPDIR=.", start.FileName, .. start.ArgumentList]));

        Assert.True(Directory.Exists(Path.Combine(demo.Root, "m1.etcd")));
    }

    [Fact]
    public async Task Variables_of_a_real_server_reach_no_member()
    {
        using var real = new Node();
        var program = ActorEtcdProcess.Executable();
        foreach (string name in new[] { "DATA_DIR", "WAL_DIR", "BACKUP_URL", "AUDIT_LOG", "CONFIG_FILE" })
        {
            program.Environment[$"ETCD_{name}"] = Path.Combine(real.Directory, name);
        }

        program.Environment["ETCD_STANDBY_OF"] = real.ClientUrl;

        await using var demo = await DemoRun.StartAsync(_temporary, program);

        Assert.Empty(Directory.GetFileSystemEntries(real.Directory));
        Assert.Equal(3, demo.LiveMembers().Count(id => !File.ReadAllText($"/proc/{id}/environ").Contains(real.Directory, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Server_that_takes_the_ports_of_a_killed_member_gets_no_write()
    {
        await using var demo = await DemoRun.StartAsync(_temporary);
        await demo.TypeAsync("kill m1");
        using var other = new Node { ClientPort = demo.Port, PeerPort = demo.Port + 3 };
        await using var server = await other.ServeAsync();

        await demo.UntilStatusAsync($"m1 .* another cluster has port {demo.Port}");
        await demo.TypeAsync("restart m1");
        await demo.UntilStatusAsync("m1 exited with code 1: .*address already in use");

        Assert.Empty(await other.ContentAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(DemoCluster.Ports - 1)]
    public async Task Port_that_is_busy_is_named_and_not_contacted(int offset)
    {
        int first = FreePorts.Consecutive(DemoCluster.Ports);
        using var listener = new TcpListener(IPAddress.Loopback, first + offset);
        listener.Start();

        await using var run = ServerRun.Start(["demo", $"--port={first}"], new Dictionary<string, string> { ["TMPDIR"] = _temporary.Path });

        Assert.Equal(1, await run.ExitCodeAsync());
        Assert.Matches($":{first + offset}: bind: address already in use.*--port", Assert.Single(run.Errors));
        Assert.False(listener.Pending());
        Assert.Empty(Directory.GetFileSystemEntries(_temporary.Path));
    }

    [Theory]
    [InlineData("--port=0")]
    [InlineData("--port=65531")]
    [InlineData("--data-dir=real")]
    public async Task Flag_that_is_invalid_is_refused(string flag)
    {
        await using var run = await ServerRun.ToEndAsync("demo", flag);

        Assert.Equal(2, await run.ExitCodeAsync());
        Assert.Contains(flag.Split('=')[0], run.Log, StringComparison.Ordinal);
    }
}
