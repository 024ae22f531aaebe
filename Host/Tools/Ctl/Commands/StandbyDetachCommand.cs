using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary><c>standby detach</c>.</summary>
internal static class StandbyDetachCommand
{
    public const string Description =
        "The standby stops following for good, accepts writes and reports a cluster id of its own. The source is not contacted.\n"
        + "Use it to rehearse on a copy. To replace the source, use 'standby promote'.";

    public static readonly CtlFlag[] Flags = [CtlFlag.Switch("yes", "Do not ask for confirmation.", 'y')];

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments.Count > 0)
        {
            throw CtlException.BadArguments("standby detach takes no arguments; give the standby's members with --endpoints");
        }

        await StandbyPromoteCommand.ConfirmAsync(context, "A detached cluster can never follow or replace its source. Detach the standby?").ConfigureAwait(false);
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        try
        {
            var response = await client.CallAsync(StandbyMethods.Detach, new DetachRequest(), context.CommandTimeout, isRead: true).ConfigureAwait(false);
            context.Out.WriteLine($"{response.Text}\nCluster id: {response.Header.ClusterId:x}");
        }
        catch (ClientRpcException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            throw new CtlException(CtlExit.Error, "this server cannot detach; give the endpoints of a standby of ActorEtcd");
        }
        catch (ClientRpcException failure) when (StandbyStatusCommand.Explain(failure.Code, failure.Detail) is { } explained)
        {
            throw explained;
        }
    }
}
