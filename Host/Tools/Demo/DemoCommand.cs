using System.Net;
using System.Runtime.InteropServices;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Tools.Demo;

/// <summary><c>actor-etcd demo</c>: a disposable cluster whose members the user can break.</summary>
internal static class DemoCommand
{
    // Not etcd's port, so that applications do not find the demo, and the tutorial's commands do not find a real server.
    private static readonly FlagDefinition Port =
        new("port", FlagKind.Number, "23791", "Demo", "The first of six consecutive ports: three for clients, then three for peers.");

    private static readonly FlagDefinition Pair =
        new("pair", FlagKind.Switch, "false", "Demo", "Run two members, and an arbiter in the place of m3.");

    public static IReadOnlyList<FlagDefinition> Flags { get; } =
    [
        Port,
        Pair,
        new("help", FlagKind.Switch, "false", "Demo", "Show this text."),
        new("h", FlagKind.Switch, "false", "Demo", "Show this text."),
    ];

    private static string HelpText =>
        $"""
        Usage: actor-etcd demo [flags]

        Runs three members on 127.0.0.1 with temporary data, and a client at each. ETCD_* variables are ignored.

          --{Port.Name} '{Port.Default}'
              {Port.Help}
          --{Pair.Name}
              {Pair.Help}

        It reads these commands from standard input, and quits when that ends:

        {DemoSession.CommandsWith("m3")}
        """;

    /// <summary>Runs with the arguments after "demo".</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        try
        {
            var flags = FlagParser.ParseTool(Flags, arguments);
            if (flags.Switch("help") || flags.Switch("h"))
            {
                DemoConsole.WriteLine(HelpText);
                return 0;
            }

            var firstPort = (int)flags.Number(Port.Name, min: 1, max: IPEndPoint.MaxPort - DemoCluster.Ports + 1);
            OpenSslLibrary.Require();
            await RunAsync(firstPort, flags.Switch(Pair.Name));
            return 0;
        }
        catch (Exception failure) when (failure is ConfigException or DemoException or ListenException or IOException or UnauthorizedAccessException)
        {
            string advice = failure is ListenException ? ". The demo needs six free ports in a row; choose the first with --port" : "";
            await Console.Error.WriteLineAsync($"actor-etcd demo: {failure.Message}{advice}");
            return failure is ConfigException ? 2 : 1;
        }
    }

    private static async Task RunAsync(int firstPort, bool isPair)
    {
        // The handlers outlive the cluster, so that a second Ctrl-C does not interrupt its removal.
        var exit = new ServerExit();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Quit);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Quit);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Quit);
        using var quit = PosixSignalRegistration.Create(PosixSignal.SIGQUIT, Quit);

        var cluster = new DemoCluster(firstPort, isPair);
        await using (cluster)
        {
            try
            {
                await new DemoSession(cluster, exit.Token).RunAsync();
            }
            catch (OperationCanceledException) when (exit.Token.IsCancellationRequested)
            {
                DemoConsole.WriteLine("");
            }
        }

        DemoConsole.WriteLine($"Stopped the members and deleted {cluster.Root}");

        void Quit(PosixSignalContext context)
        {
            context.Cancel = true;
            exit.TrySet(0);
        }
    }
}
