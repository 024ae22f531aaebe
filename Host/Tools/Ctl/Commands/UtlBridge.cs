using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Utl;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>
/// Delegates the commands that moved from etcdctl to etcdutl. A separate class, so that the utl code is loaded only when needed.
/// </summary>
internal static class UtlBridge
{
    public static async Task RunAsync(CtlContext context, string[] arguments)
    {
        context.Out.Flush();
        int exitCode = await UtlTool.RunAsync(arguments).ConfigureAwait(false);
        if (exitCode != 0)
        {
            throw new CtlException(exitCode, "");
        }
    }
}
