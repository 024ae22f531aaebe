using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Bench;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Dashboard;
using ActorEtcd.Host.Tools.Demo;
using ActorEtcd.Host.Tools.Diagnose;
using ActorEtcd.Host.Tools.GrpcProxy;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Proxy;
using ActorEtcd.Host.Tools.Recovery;
using ActorEtcd.Host.Tools.Utl;

namespace ActorEtcd.Host.Tools.Cli;

/// <summary>All commands of the program. Dispatch, <c>--help</c> and shell completion read this table.</summary>
internal static class ProgramTree
{
    private const string Program = "actor-etcd";

    public static readonly Tool[] Tools =
    [
        new("demo [flags]", "Try a local cluster with temporary data, and break its members",
            DemoCommand.RunAsync, static () => With(DemoCommand.Flags)),
        new("init [flags]", "Write a secured cluster's certificates and settings",
            InitCommand.RunAsync, InitCommand.Tree),
        new("diagnose [flags]", "Say what is wrong with a cluster", DiagnoseCommand.RunAsync, DiagnoseCommand.Tree),
        new("recover [flags]", "Rebuild a cluster after a disaster",
            static words => RecoverCommand.RunAsync(words), RecoverCommand.Tree),
        new("bench put|range|watch|... [flags]", "Benchmark any etcd endpoint",
            BenchCommand.RunAsync, BenchCommand.Tree),
        new("utl snapshot|migrate|... [flags]", "Administer data files offline, as etcdutl",
            static words => UtlTool.RunAsync(words), UtlTool.Tree),
        new("ctl put|get|watch|... [flags]", "Access a server, as etcdctl",
            static words => CtlProcess.RunAsync(words, $"{Program} ctl"), CtlCommands.Tree),
        new("gateway start [flags]", "Forward TCP connections to a cluster",
            GatewayCommand.RunAsync, static () => Start("Starts the gateway.", GatewayCommand.Flags)),
        new("grpc-proxy start [flags]", "Proxy that coalesces watches, lease renewals and reads of many clients",
            GrpcProxyCommand.RunAsync, static () => Start("Starts the proxy.", GrpcProxyFlags.All)),
        new("dashboard --endpoints <list> [flags]", "Serve the dashboard for any etcd",
            DashboardCommand.RunAsync, static () => With(DashboardFlags.All)),
        new("completion <shell>", "Print a script that completes commands and flags in a shell",
            CompletionCommand.RunAsync, static () => new() { Children = [.. ShellScript.Commands()] }),
    ];

    /// <summary>Runs the tool that the command line names. Null means that the command line is the server's.</summary>
    /// <param name="calledAs">The name of the executable, or of the link to it.</param>
    public static Task<int>? RunAsync(string calledAs, string[] words) => (calledAs, words) switch
    {
        ("etcdctl", _) => CtlProcess.RunAsync(words, calledAs),
        ("etcdutl", _) => UtlTool.RunAsync(words, calledAs),
        (_, ["__complete", .. var begun]) => CompletionCommand.PrintAsync(Completer.Lines(Root(), begun)),
        (_, [var name, .. var rest]) => Array.Find(Tools, tool => tool.Name == name)?.RunAsync(rest),
        _ => null,
    };

    public static string HelpText() => ServerFlags.HelpText(
        Tools.Select(static tool => (tool.Usage, $"{tool.Help}; see '{Program} {tool.Name} --help'.")));

    public static CtlCommand Root() => With(ServerFlags.All.Where(static flag => flag.SpellingOf is null)) with
    {
        Children = [.. Tools.Select(static tool => tool.Tree() with { Usage = tool.Usage, Help = $"{tool.Help}." })],
    };

    private static CtlCommand With(IEnumerable<FlagDefinition> flags)
        => new() { Flags = [.. flags.Select(CtlFlag.Of)] };

    private static CtlCommand Start(string help, IEnumerable<FlagDefinition> flags)
        => new() { Children = [With(flags) with { Usage = "start", Help = help }] };
}
