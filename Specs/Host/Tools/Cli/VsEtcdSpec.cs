using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Repo;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Cli;

/// <summary>Smoke test of the benchmark against etcd: each kind of case fills its table.</summary>
[Trait("Category", "Processes")]
public sealed class VsEtcdSpec
{
    [Theory]
    [InlineData("1n-put-1", "Put, 1 member, 1 client", "--total", "200")]
    [InlineData("500-keys", "500 keys", "--restart", "--restart-keys", "500", "--total", "100")]
    [InlineData("prefix", "100 watchers on one prefix", "--watch", "--watchers", "100", "--total", "100")]
    [InlineData("leases", "500 leases", "--lease", "--leases", "500", "--total", "500")]
    [LongInlineData("failover-term", "SIGTERM of the leader", "--failover")]
    public async Task Case_fills_a_row_for_each_server_and_one_with_their_ratio(string name, string title, params string[] options)
    {
        string program = SpecEnvironment.ActorEtcdBinary ?? Path.Combine(AppContext.BaseDirectory, "actor-etcd");
        await using ServerRun script = ServerRun.Start(
            new ProcessStartInfo(Path.Combine(Repository.Root, "Specs/Benchmarks/vs-etcd.sh")),
            ["--quick", "--ours", program, "--etcd", EtcdProcess.Binary, "--only", $"^{name}$", .. options],
            new Dictionary<string, string> { ["DOTNET_ROOT"] = Path.GetDirectoryName(Environment.ProcessPath)! });

        Assert.True(await script.ExitCodeAsync() == 0, script.Log);

        string[][] rows = [.. script.Output.Where(static line => line.Length > 0).Skip(2).Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1])];
        Assert.Equal([[title, "etcd"], [title, "ActorEtcd"], [title, "ratio"]], rows.Select(static row => row[..2]));
        Assert.All(rows[..2], row => Assert.All(row[2..], static cell => Assert.True(double.Parse(cell, CultureInfo.InvariantCulture) >= 0)));
        Assert.All(rows[..2], static row => Assert.NotEqual("0", row[2]));
    }
}
