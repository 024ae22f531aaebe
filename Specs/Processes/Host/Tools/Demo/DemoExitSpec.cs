using System.Diagnostics;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Demo;

/// <summary>However the demo ends, its members end too. One is paused each time, because that one cannot help.</summary>
public sealed class DemoExitSpec : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    private readonly TempDir _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [Theory]
    [InlineData(ChildProcess.SignalInterrupt)]
    [InlineData(ChildProcess.SignalTerminate)]
    public async Task Demo_on_a_signal_leaves_nothing(int signal)
    {
        await using var demo = await DemoRun.StartAsync(_temporary);
        await PauseOneAsync(demo);

        Assert.Equal(0, await demo.EndAsync(signal));

        Assert.Empty(demo.LiveMembers());
        Assert.Empty(Directory.GetFileSystemEntries(_temporary.Path));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Demo_under_dotnet_run_at_the_end_of_input_leaves_nothing()
    {
        await using var demo = await DemoRun.StartAsync(_temporary, QuickStartSpec.DotnetRun());
        string root = demo.Root;
        await PauseOneAsync(demo);

        demo.Input.Close();

        Assert.Equal(0, await demo.ExitCodeAsync());
        Assert.Empty(demo.LiveMembers());
        Assert.False(Directory.Exists(root));
    }

    [Fact]
    public async Task Demo_whose_terminal_closes_leaves_nothing()
    {
        await using var terminal = await DemoRun.StartAsync(_temporary, wrap: static demo =>
            new ProcessStartInfo("script", ["-qc", $"exec '{string.Join("' '", demo.ArgumentList.Prepend(demo.FileName))}'", "/dev/null"])
            {
                Environment = { ["TERM"] = "dumb" },
            });
        await PauseOneAsync(terminal);

        await terminal.KillAsync();

        await Poll.UntilAsync("the clean-up", WaitTimeout, () => Task.FromResult(Directory.GetFileSystemEntries(_temporary.Path) is []));
        Assert.Empty(terminal.LiveMembers());
    }

    [Fact]
    public async Task Demo_that_is_killed_leaves_no_member()
    {
        await using var demo = await DemoRun.StartAsync(_temporary);
        await PauseOneAsync(demo);

        await demo.KillAsync();

        await Poll.UntilAsync("the members' exit", WaitTimeout, () => Task.FromResult(demo.LiveMembers() is []));
    }

    private static async Task PauseOneAsync(DemoRun demo)
    {
        await demo.TypeAsync("pause follower");
        Assert.Equal(3, demo.LiveMembers().Length);
        await Poll.UntilAsync("one stopped process", WaitTimeout, () =>
            Task.FromResult(demo.LiveMembers().Count(static id => File.ReadAllText($"/proc/{id}/stat").Contains(") T ", StringComparison.Ordinal)) == 1));
    }
}
