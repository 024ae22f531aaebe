using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Tools.Bench;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Ctl;

/// <summary>Every row of etcdctl's command table, against a member that only accepts connections.</summary>
public sealed class FrozenMemberSpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    /// <summary>They call no member. The rest of <c>bench</c> is a tool of its own, with other flags.</summary>
    private static readonly string[] Local =
        ["version", "options", "completion", "__complete", "snapshot restore", "snapshot status", "bench"];

    /// <summary>They wait for the cluster to return, so only an interruption ends them.</summary>
    private static readonly string[] Lasting = ["watch", "lease keep-alive", "lock", "elect", "make-mirror"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Command_fails_after_its_timeout_or_ends_when_it_is_interrupted(bool freezesAfterHandshake)
    {
        using var folder = new TempDir();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "export"), """{"key":"a","value":""} {"end":true}""");
        using var member = new TcpListener(IPAddress.Loopback, 0);
        member.Start();
        var greeted = new ConcurrentBag<Socket>();
        var greeting = freezesAfterHandshake ? GreetAsync(member, greeted) : Task.CompletedTask;
        var endpoint = $"{member.LocalEndpoint}";
        var lines = Rows(CtlCommands.Root(""), "")
            .Where(static row => !Local.Any(name => row.Name.StartsWith(name, StringComparison.Ordinal)))
            .Select(row => (
                Words: WordsOf(row.Name, row.Usage, folder.Path, endpoint), Lasts: Lasting.Contains(row.Name)))
            .Append((Words: ["lease", "keep-alive", "1", "--once"], Lasts: false))
            .Append((Words: ["standby", "promote", "--abort", "--step-timeout=10ms"], Lasts: false))
            .ToArray();

        var faults = await Task.WhenAll(lines.Select(line => FaultOfAsync(line.Words, endpoint, line.Lasts)));

        member.Stop();
        await Task.WhenAny(greeting);
        Array.ForEach([.. greeted], static socket => socket.Dispose());
        Assert.InRange(lines.Length, 50, int.MaxValue);
        Assert.True(faults.All(static fault => fault is null), string.Join('\n', faults.OfType<string>()));
    }

    [Fact]
    public async Task Every_load_of_bench_fails_after_its_timeout()
    {
        using var member = new TcpListener(IPAddress.Loopback, 0);
        member.Start();
        var greeted = new ConcurrentBag<Socket>();
        var greeting = GreetAsync(member, greeted);

        var exits = await Task.WhenAll(BenchOptions.Commands.Append("lease --existing").Select(load => Task.Run(
            () => BenchCommand.RunAsync([.. load.Split(' '), $"--endpoints={member.LocalEndpoint}", "--timeout=1"]))))
            .WaitAsync(Within);

        member.Stop();
        await Task.WhenAny(greeting);
        Array.ForEach([.. greeted], static socket => socket.Dispose());
        Assert.All(exits, static exit => Assert.Equal(1, exit));
    }

    private static IEnumerable<(string Name, string Usage)> Rows(CtlCommand command, string name) => command.Run is null
        ? command.Children.SelectMany(child => Rows(child, $"{name} {child.Name}".TrimStart()))
        : [(name, command.Usage)];

    private static string[] WordsOf(string name, string usage, string folder, string endpoint) =>
    [
        .. name.Split(' '),
        .. name switch
        {
            "user add" => ["user:password"],
            "user passwd" => ["user", "--interactive=false"],
            "member add" or "member update" => ["1", $"--peer-urls=http://{endpoint}"],
            "role grant-permission" => ["role", "read", "key"],
            "quota set" => ["a/", "--keys=1"],
            "snapshot save" => [Path.Combine(folder, "snapshot")],
            "import" => [Path.Combine(folder, "export")],
            "downgrade validate" or "downgrade enable" => ["3.6"],
            "standby detach" or "standby promote" => ["--yes"],
            "make-mirror" => [endpoint],
            "elect" => ["election", "proposal"],
            "watch" => ["key"],
            _ => Enumerable.Repeat("1", usage.Count('<')),
        },
    ];

    // The server's empty SETTINGS frame completes the handshake of HTTP/2.
    private static async Task GreetAsync(TcpListener member, ConcurrentBag<Socket> greeted)
    {
        while (true)
        {
            var socket = await member.AcceptSocketAsync();
            greeted.Add(socket);
            socket.Send([0, 0, 0, 4, 0, 0, 0, 0, 0], SocketFlags.None, out _);
        }
    }

    private static async Task<string?> FaultOfAsync(string[] words, string endpoint, bool lasts)
    {
        using var printed = new MemoryStream();
        using var interruption = new CancellationTokenSource(lasts ? 1000 : Timeout.Infinite);
        var console = new CtlConsole
        {
            In = new MemoryStream("\n\n\n"u8.ToArray()),
            Out = new(printed),
            Error = new(printed),
            Environment = new Dictionary<string, string>(),
            Interruption = () => interruption.Token,
        };

        // Only a promotion, which takes as long as it takes, may rely on pings.
        string[] arguments =
        [
            .. words, $"--endpoints={endpoint}", "--dial-timeout=1s", "--command-timeout=1s",
            words is ["standby", "promote", "--yes"] ? "--keepalive-timeout=1s" : "--keepalive-time=0",
        ];

        // A short command blocks its thread.
        var run = Task.Factory.StartNew(
            () => CtlTool.RunAsync(arguments, console),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap();
        await ((Task)run).WaitAsync(Within).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!run.IsCompleted)
        {
            return $"{string.Join(' ', words)} does not end";
        }

        var text = Encoding.UTF8.GetString(printed.ToArray());
        string[] causes = ["deadline exceeded", "timed out", "no response", "ping"];
        return lasts || (await run != 0 && causes.Any(cause => text.Contains(cause, StringComparison.Ordinal)))
            ? null
            : $"{string.Join(' ', words)} exits with {await run}: {text.Split('\n')[0]}";
    }
}
