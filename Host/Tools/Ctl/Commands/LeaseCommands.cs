using System.Globalization;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>lease grant, revoke, timetolive, list, keep-alive.</summary>
internal static class LeaseCommands
{
    public static readonly CtlFlag[] TimeToLiveFlags = [CtlFlag.Switch("keys", "List the attached keys.")];

    public static readonly CtlFlag[] KeepAliveFlags = [CtlFlag.Switch("once", "Renew the lease once and exit.")];

    public static async Task GrantAsync(CtlContext context)
    {
        if (context.Arguments is not [var text])
        {
            throw CtlException.BadArguments("lease grant command needs TTL argument");
        }

        var request = new LeaseGrantRequest { TTL = CtlContext.Integer(text, 10, static reason => $"bad TTL ({reason})") };
        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        try
        {
            context.Printer.Print(await client.CallAsync(EtcdMethods.LeaseGrant, request, context.CommandTimeout).ConfigureAwait(false));
        }
        catch (ClientRpcException failure)
        {
            throw new CtlException(CtlExit.Error, $"failed to grant lease ({failure.Message})");
        }
    }

    public static async Task RevokeAsync(CtlContext context)
    {
        if (context.Arguments.Count != 1)
        {
            throw CtlException.BadArguments("lease revoke command needs 1 argument");
        }

        long id = Id(context);
        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        try
        {
            var response = await client.CallAsync(
                EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = id }, context.CommandTimeout).ConfigureAwait(false);
            context.Printer.Print(response, Hex(id));
        }
        catch (ClientRpcException failure)
        {
            throw new CtlException(CtlExit.Error, $"failed to revoke lease ({failure.Message})");
        }
    }

    public static async Task TimeToLiveAsync(CtlContext context)
    {
        if (context.Arguments.Count != 1)
        {
            throw CtlException.BadArguments("lease timetolive command needs lease ID as argument");
        }

        var request = new LeaseTimeToLiveRequest { Keys = context.Flags.Switch("keys") };
        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        request.ID = Id(context);
        var response = await Connected(
            client.CallAsync(EtcdMethods.LeaseTimeToLive, request, context.CommandTimeout, isRead: true))
            .ConfigureAwait(false);
        context.Printer.Print(response, request.Keys ? ["keys"] : []);
    }

    public static async Task ListAsync(CtlContext context)
    {
        await using var client = await context.ConnectAsync().ConfigureAwait(false);
        var call = client.CallAsync(EtcdMethods.LeaseLeases, new(), context.CommandTimeout, isRead: true);
        context.Printer.Print(await Connected(call).ConfigureAwait(false));
    }

    public static async Task KeepAliveAsync(CtlContext context)
    {
        if (context.Arguments.Count != 1)
        {
            throw CtlException.BadArguments("lease keep-alive command needs lease ID as argument");
        }

        long id = Id(context);
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        if (context.Flags.Switch("once"))
        {
            context.Printer.Print(await Connected(OnceAsync(client, id, context.CommandTimeout)).ConfigureAwait(false));
            return;
        }

        var store = new RemoteStore(client);
        void Print(Session renewed)
        {
            context.Printer.Print(new LeaseKeepAliveResponse { Header = store.LastHeader, ID = id, TTL = (long)renewed.Ttl.TotalSeconds });
            context.Out.Flush();
        }

        // This command protects no work, so it tries for the whole TTL, as etcd's does. It never revokes the lease.
        var interrupted = context.Console.Terminated;
        var options = new SessionOptions(TimeProvider.System) { SafetyMargin = 0, Stopping = interrupted, Renewed = Print };
        var session = await ClusterClient.RetryAsync(() => Session.ResumeAsync(store, new LeaseId(id), options, interrupted), interrupted)
            .ConfigureAwait(false);
        if (session != null)
        {
            Print(session);
            await session.WhenEndedAsync().ConfigureAwait(false);
        }

        interrupted.ThrowIfCancellationRequested();
        if (context.Printer.IsSimple)
        {
            context.Out.WriteLine($"lease {Hex(id)} expired or revoked.");
        }
    }

    public static string Hex(long id) => id.ToString("x16", CultureInfo.InvariantCulture);

    private static long Id(CtlContext context) => CtlContext.Integer(
        context.Arguments[0], 16, static reason => $"bad lease ID arg ({reason}), expecting ID in Hex");

    private static Task<LeaseKeepAliveResponse> OnceAsync(ClusterClient client, long id, TimeSpan timeout) =>
        client.ExchangeAsync(EtcdMethods.LeaseKeepAlive, new() { ID = id }, static async call =>
        {
            var response = await call.ReadAsync().ConfigureAwait(false);
            return response.TTL > 0
                ? response
                : throw new ClientRpcException(StatusCode.NotFound, "etcdserver: requested lease not found");
        }, timeout);

    private static async Task<T> Connected<T>(Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (ClientRpcException failure)
        {
            throw new CtlException(CtlExit.BadConnection, failure.Message);
        }
    }
}
