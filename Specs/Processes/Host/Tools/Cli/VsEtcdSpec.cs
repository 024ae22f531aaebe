using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Cli;

/// <summary>Smoke test of the benchmark against etcd.</summary>
[Trait("Category", "Long")]
public sealed class VsEtcdSpec
{
    [Theory]
    [InlineData("requests", 1)]
    [InlineData("lists", 1)]
    [InlineData("watch", 1)]
    [InlineData("keys", 1)]
    [InlineData("leases", 1)]
    [LongInlineData("watchers", 1)]
    [LongInlineData("light", 3)]
    [LongInlineData("failover", 3)]
    [LongInlineData("reconnect", 3)]
    [LongInlineData("zones", 3)]
    [LongInlineData("throttled", 3)]
    public async Task Case_at_a_small_scale_prints_figures_of_both_servers(string name, int members)
    {
        string program = SpecEnvironment.ActorEtcdBinary ?? Path.Combine(AppContext.BaseDirectory, "actor-etcd");
        await using ServerRun script = ServerRun.Start(
            new ProcessStartInfo(Path.Combine(Repository.Root, "Specs/Benchmarks/vs-etcd.py")),
            [name, "--scale=0.005", $"--members={members}", "--ours", program, "--etcd", EtcdProcess.Binary],
            new Dictionary<string, string>
            {
                ["DOTNET_ROOT"] = Path.GetDirectoryName(Environment.ProcessPath)!,
                [FreePorts.ScriptVariable] = FreePorts.BlockForScript(),
            });

        Assert.True(await script.ExitCodeAsync() == 0, script.Log);

        string[][] rows = [.. script.Output.Where(static line => line.Length > 0).Skip(2).Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1])];
        Assert.All(rows, static row => Assert.All(row[2..4], static cell => Assert.True(double.Parse(cell, CultureInfo.InvariantCulture) >= 0)));
        Assert.All(rows[0][2..4], static cell => Assert.NotEqual("0", cell));
    }
}
