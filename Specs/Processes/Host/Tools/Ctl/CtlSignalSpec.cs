using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>Signals and the commands that etcdctl starts.</summary>
public sealed class CtlSignalSpec
{
    private const string Job = "echo started; exec sleep 200";
    private const string NoCoreDump = "prlimit --pid $PPID --core=0";

    [Fact]
    public async Task Lock_with_a_command_ignores_a_signal_or_kills_the_command_before_it_exits()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        foreach (string fatal in new[] { "ABRT", "SYS", "BUS" })
        {
            await using var holder = new RunningCtl(server.Process.Endpoint, "lock", fatal, "--ttl=600", "--", "sh", "-c", $"{NoCoreDump}; {Job}");
            await holder.LineAsync("started");
            await holder.SignalAsync(fatal);

            // This also waits for the command, which has inherited the output.
            Assert.NotEqual(0, await holder.ExitCodeAsync());
        }

        await using var survivor = new RunningCtl(server.Process.Endpoint, "lock", "job", "--ttl=600", "--", "sh", "-c", Job);
        await survivor.LineAsync("started");
        foreach (string signal in new[] { "USR1", "USR2", "ALRM", "XCPU", "XFSZ", "VTALRM", "PROF", "IO", "PWR", "PIPE", "34", "35", "64", "TERM" })
        {
            await survivor.SignalAsync(signal);
        }

        await survivor.LineAsync("exit status 143");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lock_that_is_killed_takes_its_command_and_its_daemons_along(bool isNested)
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        var endpoint = server.Process.Endpoint;
        var program = ActorEtcdProcess.Executable();
        string[] inner = isNested
            ? [
                program.FileName, .. program.ArgumentList,
                "ctl", $"--endpoints={endpoint}", "lock", "inner", "--ttl=600", "--"
            ]
            : [];
        var daemon = $"(setsid env -i sh -c 'echo daemon; exec sleep 200' &); sleep 200 & {Job}";
        await using var holder = new RunningCtl(
            endpoint, ["lock", "job", "--ttl=600", "--", .. inner, "sh", "-c", daemon]);
        await Task.WhenAll(holder.LineAsync("started"), holder.LineAsync("daemon"));
        await holder.SignalAsync("KILL");

        // This waits for every process that has inherited the output.
        Assert.NotEqual(0, await holder.ExitCodeAsync());
    }

    [Fact]
    public async Task Lock_that_is_killed_takes_along_a_command_that_resets_its_limits_as_su_does()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        await using var holder = new RunningCtl(
            server.Process.Endpoint,
            "lock", "job", "--ttl=600", "--", "prlimit", "--locks=100:", "sh", "-c", $"env -i sh -c '{Job}' & wait");
        await holder.LineAsync("started");
        await holder.SignalAsync("KILL");

        // This waits for every process that has inherited the output.
        Assert.NotEqual(0, await holder.ExitCodeAsync());
    }

    [Fact]
    public async Task Lock_whose_command_has_exited_leaves_its_background_process_running()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        await using var holder = new RunningCtl(
            server.Process.Endpoint,
            "lock", "job", "--ttl=600", "--", "sh", "-c", "sleep 200 > /dev/null 2>&1 & echo job $!");
        using var job = Process.GetProcessById(
            int.Parse((await holder.LineAsync("job "))[4..], CultureInfo.InvariantCulture));

        // The watchdog has inherited the output too, so it has ended by now.
        Assert.Equal(0, await holder.ExitCodeAsync());
        var status = await File.ReadAllTextAsync($"/proc/{job.Id.ToString(CultureInfo.InvariantCulture)}/stat");
        job.Kill();
        Assert.DoesNotContain(") Z ", status, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("lock", "job")]
    [InlineData("watch", "--rev=1", "k")]
    public async Task Command_starts_with_the_default_action_for_a_broken_pipe(params string[] arguments)
    {
        const int SigPipe = 13;
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        (await CtlRun.RunAsync([$"--endpoints={server.Process.Endpoint}", "put", "k", "v"])).Succeeded();
        await using var ctl = new RunningCtl(server.Process.Endpoint, [.. arguments, "--", "grep", "SigIgn", "/proc/self/status"]);
        ulong ignored = ulong.Parse((await ctl.LineAsync("SigIgn:")).Split('\t')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        Assert.Equal(0UL, ignored & (1UL << (SigPipe - 1)));
    }
}
