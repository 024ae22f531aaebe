using ActorEtcd;
using ActorEtcd.Host;
using ActorEtcd.Host.Tools.Bench;
using ActorEtcd.Host.Tools.Cli;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Dashboard;
using ActorEtcd.Host.Tools.Demo;
using ActorEtcd.Host.Tools.Diagnose;
using ActorEtcd.Host.Tools.GrpcProxy;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Host.Tools.Proxy;
using ActorEtcd.Host.Tools.Recovery;
using ActorEtcd.Host.Tools.Utl;

ClosedDescriptors.Replace();
IgnoredInterrupt.Restore();
MissingHome.Replace();

// The runtime's setting would fix the number for every machine.
ThreadPool.SetMinThreads(Parallelism.Threads, completionPortThreads: 1);

// The tools must start quickly, so they load none of the server's code.
Task<int> run = (RawCommandLine.CalledAs(), args) switch
{
    ("etcdctl", _) => CtlProcess.RunAsync(args, "etcdctl"),
    ("etcdutl", _) => UtlTool.RunAsync(args, "etcdutl"),
    (_, ["ctl", .. var rest]) => CtlProcess.RunAsync(rest, "actor-etcd ctl"),
    (_, ["bench", .. var rest]) => BenchCommand.RunAsync(rest),
    (_, ["utl", .. var rest]) => UtlTool.RunAsync(rest),
    (_, ["gateway", .. var rest]) => GatewayCommand.RunAsync(rest),
    (_, ["grpc-proxy", .. var rest]) => GrpcProxyCommand.RunAsync(rest),
    (_, ["dashboard", .. var rest]) => DashboardCommand.RunAsync(rest),
    (_, ["diagnose", .. var rest]) => DiagnoseCommand.RunAsync(rest),
    (_, ["init", .. var rest]) => InitCommand.RunAsync(rest),
    (_, ["recover", .. var rest]) => RecoverCommand.RunAsync(rest),
    (_, ["demo", .. var rest]) => DemoCommand.RunAsync(rest),
    (_, [DemoMember.Command, .. var rest]) => RunDemoMemberAsync(rest),
    (_, ["completion", .. var rest]) => CompletionCommand.RunAsync(rest),
    (_, ["__complete", .. var rest]) => CompletionCommand.CompleteAsync(rest),
    _ => ServerCommand.RunAsync(args),
};
return run.GetAwaiter().GetResult();

static Task<int> RunDemoMemberAsync(string[] arguments)
{
    OwnedProcess.BindToParent();
    return ServerCommand.RunAsync(arguments);
}
