using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>elect</c> command: campaigns and leads until interrupted, or observes the leader.</summary>
internal static class ElectCommand
{
    public static readonly CtlFlag[] Flags = [CtlFlag.Switch("listen", "Observe the leader without campaigning.", 'l')];

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments.Count is not (1 or 2))
        {
            throw CtlException.BadArguments("elect takes one election name argument and an optional proposal argument");
        }

        bool listens = context.Flags.Switch("listen");
        if (listens != (context.Arguments.Count == 1))
        {
            throw CtlException.BadArguments(listens ? "proposal given but -l is set" : "no proposal argument but -l not set");
        }

        await (listens
            ? ObserveAsync(context)
            : LockCommand.HoldAsync(context, LockCommand.DefaultTtlSeconds, LosslessUtf8.Encode(context.Arguments[1]), [], "elect: session expired")).ConfigureAwait(false);
    }

    private static async Task ObserveAsync(CtlContext context)
    {
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        var store = new RemoteStore(client);
        try
        {
            await new KeyQueue(store, LosslessUtf8.Encode(context.Arguments[0])).ObserveAsync(PrintAsync, context.Console.Interrupted).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // An interruption is the normal end.
        }

        ValueTask PrintAsync(long revision, Bytes leader)
        {
            if (!leader.IsEmpty)
            {
                var header = new ResponseHeader(store.LastHeader) { Revision = revision };
                context.Printer.Print(new RangeResponse { Header = header, Kvs = { KeyValue.Parser.ParseFrom(leader.Span) } });
                context.Out.Flush();
            }

            return ValueTask.CompletedTask;
        }
    }
}
