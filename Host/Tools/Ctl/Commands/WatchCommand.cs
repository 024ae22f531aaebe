using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Ctl.Text;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>watch</c> command: prints events and optionally runs a command for each.</summary>
internal static class WatchCommand
{
    public static async Task RunAsync(CtlContext context)
    {
        WatchArguments.Variables(context.Console);
        if (context.Flags.Switch("interactive"))
        {
            await InteractiveAsync(context).ConfigureAwait(false);
            return;
        }

        var arguments = WatchArguments.Of(context);
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        using var session = new WatchSession();
        await session.AddAsync(arguments.Request, response => PrintAsync(context, response, arguments.Command)).ConfigureAwait(false);
        await session.RunAsync(client, context.Console.Terminated).ConfigureAwait(false);
        throw context.Console.Terminated.IsCancellationRequested
            ? new OperationCanceledException(context.Console.Terminated)
            : new CtlException(CtlExit.Interrupted, "watch is canceled by the server");
    }

    private static async Task InteractiveAsync(CtlContext context)
    {
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        using var session = new WatchSession();
        while (true)
        {
            string? line = await context.Console.Lines.ReadTerminatedLineAsync().ConfigureAwait(false);
            if (line == null)
            {
                throw new CtlException(CtlExit.InvalidInput, $"{(context.Version.Minor > 4 ? "error" : "Error")} reading watch request line: EOF");
            }

            await LineAsync(context, client, session, line).ConfigureAwait(false);
        }
    }

    private static async Task LineAsync(CtlContext context, ClusterClient client, WatchSession session, string line)
    {
        var words = WordSplitter.Split(line);
        switch (words)
        {
            case []:
                Refuse(context, $"Invalid command: {line} (watch and progress supported)");
                break;
            case ["watch"] when WatchArguments.Variables(context.Console).Key.Length == 0:
                Refuse(context, $"Invalid command {line} (command type or key is not provided)");
                break;
            case ["watch", ..]:
                await AddAsync(context, client, session, line, words[1..]).ConfigureAwait(false);
                break;
            case ["progress", ..]:
                await session.RequestProgressAsync().ConfigureAwait(false);
                break;
            default:
                Refuse(context, $"Invalid command {line} (only support watch)");
                break;
        }
    }

    private static async Task AddAsync(
        CtlContext context, ClusterClient client, WatchSession session, string line, List<string> words)
    {
        WatchArguments arguments;
        try
        {
            arguments = WatchArguments.Of(words, context.Console);
        }
        catch (CtlException failure) when (failure.Message.Contains("mutually exclusive", StringComparison.Ordinal))
        {
            Refuse(context, $"Invalid command {line} ({failure.Message})");
            return;
        }

        await session.AddAsync(arguments.Request, response => PrintAsync(context, response, arguments.Command)).ConfigureAwait(false);
        session.Start(client, context.Console.Terminated, failure =>
        {
            context.Error($"Error: {failure.Message}");
            context.Console.Error.Flush();
        });
    }

    private static void Refuse(CtlContext context, string reason)
    {
        context.Error(reason);
        context.Console.Error.Flush();
    }

    private static async Task PrintAsync(CtlContext context, WatchResponse response, IReadOnlyList<string> command)
    {
        if (response.Canceled)
        {
            context.Error($"watch was canceled ({WatchSession.ReasonOf(response)})");
            context.Console.Error.Flush();
        }

        if (WatchSession.IsProgress(response))
        {
            context.Out.WriteLine($"progress notify: {response.Header.Revision}");
        }

        context.Printer.Print(response);
        context.Out.Flush();
        if (command.Count == 0)
        {
            return;
        }

        foreach (var happened in response.Events)
        {
            await ExecuteAsync(context, command, response.Header.Revision, happened).ConfigureAwait(false);
        }
    }

    private static async Task ExecuteAsync(
        CtlContext context, IReadOnlyList<string> command, long revision, Protos.Mvccpb.Event happened)
    {
        KeyValuePair<string, string>[] variables =
        [
            new("ETCD_WATCH_REVISION", CtlRows.Number(revision)),
            new("ETCD_WATCH_EVENT_TYPE", GoText.Quote(FieldsPrinter.NameOf(happened.Type))),
            new("ETCD_WATCH_KEY", GoText.Quote(happened.Kv.Key.Span)),
            new("ETCD_WATCH_VALUE", GoText.Quote(happened.Kv.Value.Span)),
        ];
        string failure;
        try
        {
            var exit = await context.Console.ExecuteAsync(command, variables).ConfigureAwait(false);
            failure = exit.Code == 0 ? "" : exit.ToString();
        }
        catch (System.ComponentModel.Win32Exception notFound)
        {
            failure = $"exec: {GoText.Quote(command[0])}: {notFound.Message}";
        }

        context.Out.Flush();
        if (failure.Length > 0)
        {
            context.Error($"command [{string.Join(' ', command.Select(static word => GoText.Quote(word)))}] error ({failure})");
            throw new CtlException(CtlExit.Error, "");
        }
    }
}
