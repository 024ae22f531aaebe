using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.Ctl;

/// <summary>Connects etcdctl to the real process.</summary>
internal static class CtlProcess
{
    /// <summary>Runs etcdctl with the last arguments of the process. etcd's v2 commands catch only SIGINT.</summary>
    public static Task<int> RunAsync(string[] arguments, string programName) => ProcessConsole.RunAsync(
        programName,
        console => CtlTool.RunAsync(RawCommandLine.Restore(arguments), console),
        catchesTerminate: Environment.GetEnvironmentVariable(CtlTool.ApiVariable) != "2");
}
