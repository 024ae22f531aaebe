using ActorEtcd.Specs.Processes.Repo;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary>The commands that <c>init</c> prints, on running members; <c>tasks.sh</c> checks them.</summary>
public sealed class InitTasksSpec
{
    [Theory]
    [InlineData("wildcards")]
    [InlineData("clients")]
    [LongInlineData("rotation")]
    [LongInlineData("outdated")]
    [LongInlineData("missed")]
    [LongInlineData("returning")]
    [LongInlineData("dashboard")]
    [LongInlineData("members")]
    [LongInlineData("unmoved")]
    [LongInlineData("needed")]
    [LongInlineData("gone")]
    [LongInlineData("unstarted")]
    [LongInlineData("standby")]
    [LongInlineData("loopback")]
    public Task Task_in_network_namespaces_succeeds(string task) => RunAsync(task);

    private static async Task RunAsync(string arguments)
    {
        using var directory = new TempDir();
        PageCommandsSpec.LinkPrograms(Directory.CreateDirectory(Path.Combine(directory.Path, "bin")).FullName);
        string script = Path.Combine(Repository.Root, "Specs/Processes/Host/Tools/Init/tasks.sh");
        await PageCommandsSpec.RunAsync($"'{script}' {arguments}", directory.Path);
    }
}
