using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Tools.Demo;
using ActorEtcd.Specs.Processes.Host.Tools.Demo;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>
/// The commands of the first pages run as printed, but on free ports. Those of blocks marked <c>sh run</c> run one after the other in one
/// shell; that of a block marked <c>sh serve</c> runs beside them, as if in another. <c>dotnet publish</c> has a spec of its own.
/// A block marked <c>sh demo</c> starts the demo, and the lines of those marked <c>text demo</c> are typed at its prompt.
/// </summary>
public sealed partial class PageCommandsSpec
{
    private const string BuiltProgram = "dotnet Host/bin/Release/net11.0/actor-etcd.dll";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData("README.md", "greeting\nhello\n", "10.0.0.7:8080\n", "I hold the lock\n", "\"health\":\"true\"")]
    [InlineData("docs/operating/install.md", "etcd Version: ")]
    [InlineData(
        "docs/tutorial.md",
        "OK\n/app/colour\nblue\n",
        "PUT\n/app/colour\ngreen\n",
        "DELETE\n/app/worker\n",
        "SUCCESS\n",
        "A starts\nA ends\n",
        "B starts\nB ends\n",
        "Killed m",
        "PUT\n/app/colour\npurple\n",
        "Resumed m",
        "The cluster is not serving.\n\n1. Each of m2 and m3 is unreachable. Its host is up but refuses connections",
        "/app/colour\npurple\n/app/size\n43\n2\n",
        "Put back 2 of 2 keys.\n")]
    [InlineData(
        "docs/operating/checklist.md",
        "OK\n",
        "Safe to stop",
        "Authentication Enabled\n",
        "etcdserver: permission denied\n",
        "equals the cluster",
        "{flag=\"peer-cert-file\"} 365 days\n",
        "{flag=\"trusted-ca-file\"} 3650 days\n",
        "etcd_server_has_leader 1\n",
        "etcd_server_quota_backend_bytes 4294967296\n",
        "actor_etcd_client_buffered_bytes_limit 268435456\n",
        "actor_etcd_backup_age_seconds ")]
    public async Task Commands_of_the_page_run_as_printed(string page, params string[] printed)
    {
        using var directory = new TempDir();
        LinkPrograms(Directory.CreateDirectory(Path.Combine(directory.Path, "bin")).FullName);
        string source = Repository.Read(page);
        int demoPort = FreePorts.Consecutive(DemoCluster.Ports);
        string script = string.Concat(Block().Matches(source.Contains("```sh demo", StringComparison.Ordinal) ? DemoRun.WithPorts(source, demoPort) : source)
            .Select(block => ScriptOf(block.Groups["kind"].Value, block.Groups["commands"].Value, demoPort)));

        string output = await RunAsync(WithFreePorts(Before + script), directory.Path);

        Assert.All(printed, text => Assert.True(
            output.Contains(text, StringComparison.Ordinal), $"expected:\n{text}\nin:\n{output}"));
    }

    /// <summary>What the page leaves running is ended with the shell.</summary>
    private const string Before =
        """
        set -e
        trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT
        export ETCDCTL_ENDPOINTS=127.0.0.1:2379 ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s

        """;

    /// <summary>
    /// A server that is given no URLs takes its ports from the environment here. <see cref="Host.Server.QuickStartSpec"/> tries
    /// <c>dotnet run</c> itself.
    /// </summary>
    private static string Serving(string command) =>
        $"""
        env ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379 ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379 \
          ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:2380 \
          {command.Replace("dotnet run --project Host -c Release", "bin/actor-etcd", StringComparison.Ordinal)} &
        bin/actor-etcd bench ready --endpoints $ETCDCTL_ENDPOINTS

        """;

    private static string ScriptOf(string kind, string commands, int demoPort) => kind switch
    {
        "sh serve" => Serving(commands.TrimEnd()),
        "sh demo" => StartingDemo(commands.TrimEnd(), demoPort),
        "text demo" => string.Concat(commands.TrimEnd().Split('\n').Select(static line => $"echo '{line}' >&${{DEMO[1]}}; await_prompt\n")),
        _ => commands.Replace(BuiltProgram, "bin/actor-etcd", StringComparison.Ordinal),
    };

    /// <summary>Pastes the lines that the demo prints for another terminal, as the reader does.</summary>
    private static string StartingDemo(string command, int port) =>
        $$"""
        await_prompt() { read -r -d '>' -u ${DEMO[0]}; echo "$REPLY"; [[ $REPLY != *Error:* ]]; }
        coproc DEMO { TMPDIR=$PWD exec {{command}} --port {{port}}; }
        await_prompt
        eval "$(grep '^  export ' <<< "$REPLY")"

        """;

    internal static void LinkPrograms(string folder)
    {
        foreach (string name in new[] { "actor-etcd", "etcdctl", "etcdutl" })
        {
            File.CreateSymbolicLink(Path.Combine(folder, name), SpecEnvironment.ActorEtcdBinary ?? Path.Combine(AppContext.BaseDirectory, "actor-etcd"));
        }
    }

    private static string WithFreePorts(string script)
    {
        var ports = new Dictionary<string, int>();
        return Port().Replace(script, match =>
        {
            if (!ports.TryGetValue(match.Value, out int port))
            {
                // A member from 'init' also takes the next port.
                ports[match.Value] = port = FreePorts.Consecutive(2);
            }

            return $"{port}";
        });
    }

    internal static async Task<string> RunAsync(string script, string directory)
    {
        var start = new ProcessStartInfo("/bin/bash", ["-c", script])
        {
            WorkingDirectory = directory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet")
        {
            start.Environment["DOTNET_ROOT"] = Path.GetDirectoryName(Environment.ProcessPath);
        }

        using Process shell = Process.Start(start)!;
        shell.StandardInput.Close();
        var output = new StringBuilder();
        Task reading = Task.WhenAll(ReadAsync(shell.StandardOutput, output), ReadAsync(shell.StandardError, output));
        using var limit = new CancellationTokenSource(WaitTimeout);
        try
        {
            await shell.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            shell.Kill(entireProcessTree: true);
            Assert.Fail($"still running after {WaitTimeout}:\n{script}\n{output}");
        }

        await reading;
        Assert.True(shell.ExitCode == 0, $"{script}\n{output}");
        return output.ToString();
    }

    private static async Task ReadAsync(StreamReader from, StringBuilder to)
    {
        while (await from.ReadLineAsync() is { } line)
        {
            lock (to)
            {
                to.Append(line).Append('\n');
            }
        }
    }

    [GeneratedRegex("^```(?<kind>sh run|sh serve|sh demo|text demo)\n(?<commands>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"\b[2-9]3(79|80)\b")]
    private static partial Regex Port();
}
