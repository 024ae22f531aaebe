using System.Diagnostics;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Member.Standby.Promotion;

/// <summary>Runs <c>Specs/Benchmarks/migrate.py</c>. It prints the write pause, which only an idle machine can judge.</summary>
public sealed class KubernetesMigrationSpec(ITestOutputHelper output)
{
    [LongFact]
    public async Task Api_server_that_moves_from_etcd_under_load_loses_no_write_lock_or_event()
    {
        var start = new ProcessStartInfo(Path.Combine(Repository.Root, "Specs", "Benchmarks", "migrate.py"))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            ArgumentList =
            {
                "--ours", SpecEnvironment.ActorEtcdBinary ?? Path.Combine(AppContext.BaseDirectory, "actor-etcd"),
                "--etcd", EtcdProcess.Binary,
                "--kube-apiserver", CondaPackage.Program("kubernetes-server=1.34", "kube-apiserver"),
                "--objects", "200",
            },
            Environment = { [FreePorts.ScriptVariable] = FreePorts.BlockForScript() },
        };
        if (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet")
        {
            start.Environment["DOTNET_ROOT"] = Path.GetDirectoryName(Environment.ProcessPath);
        }

        // Every wait in the script has a timeout.
        using var script = Process.Start(start)!;
        string printed = string.Concat(await Task.WhenAll(script.StandardOutput.ReadToEndAsync(), script.StandardError.ReadToEndAsync()));
        await script.WaitForExitAsync();

        output.WriteLine(printed);
        Assert.True(script.ExitCode == 0 && printed.Contains("nothing was lost", StringComparison.Ordinal), printed);
    }
}
