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

/// <summary>The tree of all commands and flags, for shell completion.</summary>
internal static class ProgramTree
{
    public static CtlCommand Root() => new("actor-etcd", "", run: null, [.. ServerFlags.All.Where(static flag => flag.SpellingOf is null).Select(CtlFlag.Of)])
    {
        Children =
        [
            CtlCommands.Tree("ctl"),
            UtlTool.Tree("utl"),
            new("bench", "Benchmarks endpoint throughput and latency.", run: null, [.. BenchFlags()])
            {
                Children = [.. BenchOptions.Commands.Select(static name => new CtlCommand(name, "", run: null, [.. BenchFlags()]))],
            },
            CtlCommand.Group("gateway", "A TCP gateway in front of a cluster.", new CtlCommand("start", "Starts the gateway.", run: null, [.. GatewayCommand.Flags.Select(CtlFlag.Of)])),
            CtlCommand.Group("grpc-proxy", "A gRPC proxy in front of a cluster.", new CtlCommand("start", "Starts the proxy.", run: null, [.. GrpcProxyFlags.All.Select(CtlFlag.Of)])),
            new("dashboard", "A web dashboard for any etcd cluster.", run: null, [.. DashboardFlags.All.Select(CtlFlag.Of)]),
            new("init", "Writes the certificates and settings of a cluster.", run: null)
            {
                Inherited = [.. InitCommand.Flags.Select(CtlFlag.Of)],
                Children =
                [
                    new("client", "Issues a user's certificate.", run: null),
                    new("member", "Prepares a further member.", run: null),
                    new("renew", "Renews the certificates.", run: null),
                    new("proxy", "Issues a gRPC proxy's certificates.", run: null),
                    new("replace", "Moves a member to a new machine.", run: null),
                    new("standby", "Writes a standby that the same clients trust.", run: null),
                    new("revoke", "Locks out root, a client or a member.", run: null),
                    new("rotate", "Replaces both CAs and all keys.", run: null),
                    new("pack", "Writes a member's files to a pipe.", run: null),
                    new("install", "Updates a host.", run: null, [.. TransferCommands.InstallFlags.Select(CtlFlag.Of)]),
                    new("old-member", "Prints the id of a replaced member.", run: null),
                    new("script", "Prints 'init install' as a script for older hosts.", run: null),
                ],
            },
            DiagnoseCommand.Tree(),
            RecoverCommand.Tree(),
            new("demo", "A local cluster with temporary data.", run: null, [.. DemoCommand.Flags.Select(CtlFlag.Of)]),
            CtlCommand.Group("completion", "Prints a shell completion script.", [.. ShellScript.Commands()]),
        ],
    };

    private static IEnumerable<CtlFlag> BenchFlags() => BenchFlag.All.Select(static flag =>
        new CtlFlag(flag.Name, flag.IsSwitch ? CtlFlagKind.Switch : CtlFlagKind.Text, flag.Default, flag.Description));
}
