using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Bench;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>bench</c> command: passes its arguments to <c>actor-etcd bench</c>.</summary>
internal static class BenchBridge
{
    public static async Task RunAsync(CtlContext context)
    {
        context.Out.Flush();
        int exitCode = await BenchCommand.RunAsync([.. context.RawArguments]).ConfigureAwait(false);
        if (exitCode != 0)
        {
            throw new CtlException(exitCode, "");
        }
    }
}
