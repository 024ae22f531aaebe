using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>alarm, defrag, move-leader, downgrade, version.</summary>
internal static class MaintenanceCommands
{
    public static readonly CtlFlag[] DefragFlags =
    [
        EndpointCommands.Cluster,
        CtlFlag.Text("data-dir", "", "Defragment this offline data directory instead of the endpoints."),
    ];

    public static readonly CtlFlag Fence =
        CtlFlag.Switch("fence", "Also lift a standby's fence. If that standby is promoted, both then accept writes.");

    public static Task DisarmAsync(CtlContext context) => AlarmAsync(context, "disarm", AlarmRequest.Types.AlarmAction.Deactivate);

    public static Task AlarmsAsync(CtlContext context) => AlarmAsync(context, "list", AlarmRequest.Types.AlarmAction.Get);

    public static async Task DefragAsync(CtlContext context)
    {
        if (context.Flags.Text("data-dir") is { Length: > 0 } directory)
        {
            await UtlBridge.RunAsync(context, ["defrag", "--data-dir", directory]).ConfigureAwait(false);
            return;
        }

        bool hasFailed = false;
        await using var whole = await context.ConnectAsync().ConfigureAwait(false);
        foreach (var endpoint in await EndpointCommands.EndpointsAsync(context).ConfigureAwait(false))
        {
            long begin = Stopwatch.GetTimestamp();
            try
            {
                await using var client = await whole.ForAsync(endpoint).ConfigureAwait(false);
                begin = Stopwatch.GetTimestamp();
                await client.CallAsync(EtcdMethods.Defragment, new DefragmentRequest(), context.CommandTimeout).ConfigureAwait(false);
                context.Out.WriteLine($"Finished defragmenting etcd member[{endpoint.Text}]{Took(". took {0}", begin)}");
            }
            catch (Exception failure) when (failure is ClientRpcException or CtlException)
            {
                hasFailed = true;
                context.Error($"Failed to defragment etcd member[{endpoint.Text}]{Took(". took {0}.", begin)} ({failure.Message})");
            }
        }

        if (hasFailed)
        {
            throw new CtlException(CtlExit.Error, "");
        }

        // etcdctl prints the duration since 3.6.
        string Took(string format, long begin) => context.Version.Minor >= 6
            ? string.Format(CultureInfo.InvariantCulture, format, GoText.Duration(Stopwatch.GetElapsedTime(begin)))
            : "";
    }

    public static async Task MoveLeaderAsync(CtlContext context)
    {
        if (context.Arguments is not [var text])
        {
            throw CtlException.BadArguments("move-leader command needs 1 argument");
        }

        if (!GoText.TryParseHex(text, out ulong target, out string? reason))
        {
            throw CtlException.BadArguments(reason!);
        }

        await using var whole = await context.ConnectAsync().ConfigureAwait(false);
        foreach (var endpoint in whole.Endpoints)
        {
            await using var client = await whole.ForAsync(endpoint).ConfigureAwait(false);
            var status = await client.CallAsync(EtcdMethods.Status, new StatusRequest(), context.CommandTimeout, isRead: true).ConfigureAwait(false);
            if (status.Header.MemberId != status.Leader)
            {
                continue;
            }

            var request = new MoveLeaderRequest { TargetID = target };
            var response = await client.CallAsync(EtcdMethods.MoveLeader, request, context.CommandTimeout).ConfigureAwait(false);
            context.Printer.Print(response, CtlRows.Hex(status.Leader), CtlRows.Hex(target));
            return;
        }

        throw CtlException.BadArguments(
            $"no leader endpoint given at [{string.Join(' ', whole.Endpoints.Select(static endpoint => endpoint.Text))}]");
    }

    public static Task ValidateDowngradeAsync(CtlContext context)
        => DowngradeAsync(context, DowngradeRequest.Types.DowngradeAction.Validate, "validate");

    public static Task EnableDowngradeAsync(CtlContext context)
        => DowngradeAsync(context, DowngradeRequest.Types.DowngradeAction.Enable, "enable");

    public static Task CancelDowngradeAsync(CtlContext context)
        => DowngradeAsync(context, DowngradeRequest.Types.DowngradeAction.Cancel, "cancel");

    public static Task VersionAsync(CtlContext context)
    {
        context.Out.Write($"etcdctl version: {context.Version.Text}\nAPI version: {context.Version.Api}\n");
        return Task.CompletedTask;
    }

    private static async Task AlarmAsync(CtlContext context, string name, AlarmRequest.Types.AlarmAction action)
    {
        if (context.Arguments.Count > 0)
        {
            throw CtlException.BadArguments($"alarm {name} command accepts no arguments");
        }

        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        var request = new AlarmRequest { Action = action };
        if (action == AlarmRequest.Types.AlarmAction.Get)
        {
            context.Printer.Print(await client.CallAsync(EtcdMethods.Alarm, request, context.CommandTimeout, isRead: true).ConfigureAwait(false));
            return;
        }

        await DisarmAllAsync(context, client).ConfigureAwait(false);
    }

    // The server disarms one alarm at a time.
    private static async Task DisarmAllAsync(CtlContext context, ClusterClient client)
    {
        var raised = await client.CallAsync(EtcdMethods.Alarm, new AlarmRequest(), context.CommandTimeout, isRead: true).ConfigureAwait(false);
        if (!context.Flags.Switch(Fence.Name) && await HasFenceAsync(context, client, raised).ConfigureAwait(false))
        {
            throw new CtlException(
                CtlExit.Error,
                "a standby has fenced this cluster for its promotion, so nothing was disarmed. Run 'etcdctl standby "
                + "status' at every standby, and add --fence only if none is promoted or promoting");
        }

        var disarmed = new AlarmResponse();
        foreach (var alarm in raised.Alarms)
        {
            var request = new AlarmRequest
            {
                Action = AlarmRequest.Types.AlarmAction.Deactivate,
                MemberID = alarm.MemberID,
                Alarm = alarm.Alarm,
            };
            var response = await client.CallAsync(EtcdMethods.Alarm, request, context.CommandTimeout).ConfigureAwait(false);
            disarmed.Alarms.Add(response.Alarms);
        }

        context.Printer.Print(disarmed);
    }

    // About one member in two thousand has an id that looks like a fence's.
    private static async Task<bool> HasFenceAsync(CtlContext context, ClusterClient client, AlarmResponse raised)
    {
        ulong[] ids = [.. from alarm in SourceCluster.AlarmsOf(raised) where alarm.IsFence select alarm.Member.Value];
        if (ids.Length == 0)
        {
            return false;
        }

        var list = await client
            .CallAsync(EtcdMethods.MemberList, new MemberListRequest(), context.CommandTimeout, isRead: true)
            .ConfigureAwait(false);
        return ids.Except(list.Members.Select(static member => member.ID)).Any();
    }

    private static async Task DowngradeAsync(CtlContext context, DowngradeRequest.Types.DowngradeAction action, string name)
    {
        if (action != DowngradeRequest.Types.DowngradeAction.Cancel)
        {
            CheckTarget(context.Arguments);
        }

        var request = new DowngradeRequest
        {
            Action = action,
            Version = action == DowngradeRequest.Types.DowngradeAction.Cancel ? "" : context.Arguments[0],
        };
        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        context.Printer.Print(await client.CallAsync(EtcdMethods.Downgrade, request, context.CommandTimeout).ConfigureAwait(false), name);
    }

    private static void CheckTarget(IReadOnlyList<string> arguments)
    {
        string? reason = arguments switch
        {
            [] => "TARGET_VERSION not provided",
            [""] => "target version not provided",
            [_] => null,
            _ => "too many arguments",
        };
        if (reason != null)
        {
            throw CtlException.BadArguments(reason);
        }
    }
}
