using System.Diagnostics;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>etcdctl as a process, invoked by its own name and as a subcommand.</summary>
public sealed class CtlProcessSpec
{
    [Fact]
    public async Task Ctl_is_a_command_of_the_program()
    {
        ProcessStartInfo start = ActorEtcdProcess.Executable();
        start.ArgumentList.Add("ctl");
        var (exitCode, output, _) = await RunAsync(start, "", "version");
        Assert.Equal((0, "etcdctl version: 3.7.0\nAPI version: 3.7\n"), (exitCode, output));
    }

    [Fact]
    public async Task Exit_code_and_standard_error_are_those_of_the_command()
    {
        ProcessStartInfo start = ActorEtcdProcess.Executable();
        start.ArgumentList.Add("ctl");
        var (exitCode, output, errors) = await RunAsync(start, "", "put");
        Assert.Equal((128, "", "Error: put command needs 1 argument and input from stdin or 2 arguments\n"), (exitCode, output, errors));
    }

    [SkippableLinkFact]
    public async Task Program_is_etcdctl_when_it_is_called_so()
    {
        using var dir = new TempDir();
        string link = Path.Combine(dir.Path, "etcdctl");
        File.CreateSymbolicLink(link, SkippableLinkFactAttribute.Program);
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        var (exitCode, output, errors) = await RunAsync(new ProcessStartInfo(link), "from input", "--endpoints", server.Process.Endpoint, "--command-timeout=60s", "put", "a");
        Assert.Equal((0, "OK\n", ""), (exitCode, output, errors));
        (exitCode, output, _) = await RunAsync(new ProcessStartInfo(link), "", "--endpoints", server.Process.Endpoint, "--command-timeout=60s", "lock", "l", "printenv", "ETCD_LOCK_REV");
        Assert.Equal((0, "3\n"), (exitCode, output));
    }

    [LinuxFact("poll")]
    public async Task Input_that_is_non_blocking_and_late_is_waited_for()
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        ProcessStartInfo program = ActorEtcdProcess.Executable();
        const string unblock = "import os, sys; os.set_blocking(0, False); os.execvp(sys.argv[1], sys.argv[1:])";
        await using var txn = new ChildProcess(
            new ProcessStartInfo("python3", ["-c", unblock, program.FileName, .. program.ArgumentList]),
            ["ctl", "--endpoints", server.Process.Endpoint, "--command-timeout=60s", "txn", "--interactive"]);

        // Each prompt is followed by a read of the empty pipe.
        for (int prompts = 1; prompts <= 3; prompts++)
        {
            await Poll.UntilAsync(
                "a prompt",
                TimeSpan.FromSeconds(60),
                () => Task.FromResult(txn.Output.Count >= prompts || !txn.IsRunning));
            await txn.Input.WriteLineAsync();
        }

        Assert.Equal((0, "SUCCESS"), (await txn.ExitCodeAsync(), txn.Output[^1]));
    }

    [LinuxFact("a pseudo-terminal")]
    public async Task Both_passwords_at_a_non_blocking_terminal_are_read_without_echo()
    {
        const string typist = """
            import os, subprocess, sys, termios, time
            keyboard, terminal = os.openpty()
            os.set_blocking(terminal, False)
            tool = subprocess.Popen(sys.argv[1:], stdin=terminal, stdout=terminal, stderr=terminal)
            screen = b""
            for prompt, password in (b"Password of u: ", b"first-secret"), (b"confirmation: ", b"second-secret"):
                while prompt not in screen and b"Error" not in screen:
                    screen += os.read(keyboard, 999)
                end = time.time() + 30
                while termios.tcgetattr(terminal)[3] & termios.ECHO and time.time() < end:
                    time.sleep(0.01)
                os.write(keyboard, password + b"\r")
            tool.wait()
            os.write(terminal, b"end of screen")
            while b"end of screen" not in screen:
                screen += os.read(keyboard, 999)
            print(screen.decode())
            """;
        ProcessStartInfo program = ActorEtcdProcess.Executable();
        await using var session = new ChildProcess(
            new ProcessStartInfo("python3", ["-c", typist, program.FileName, .. program.ArgumentList]),
            ["ctl", $"--endpoints=127.0.0.1:{FreePorts.Next()}", "user", "add", "u"]);

        Assert.Equal(0, await session.ExitCodeAsync());
        Assert.Contains("given passwords are different", session.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", session.Log, StringComparison.Ordinal);
    }

    private static async Task<(int ExitCode, string Output, string Errors)> RunAsync(ProcessStartInfo start, string input, params string[] arguments)
    {
        foreach (string argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using Process process = Process.Start(start)!;
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output, await errors);
    }

    /// <summary>Requires the executable next to its library, which is not the case when testing a published server.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class SkippableLinkFactAttribute : FactAttribute
    {
        public SkippableLinkFactAttribute()
        {
            if (!File.Exists(Program))
            {
                Skip = $"there is no {Program}";
            }
        }

        public static string Program => SpecEnvironment.ActorEtcdBinary ?? Path.Combine(AppContext.BaseDirectory, "actor-etcd");
    }
}
