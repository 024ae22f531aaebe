using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>export</c> command: prints a prefix at one revision as an <see cref="ExportFile"/>.</summary>
internal static class ExportCommand
{
    public static readonly CtlFlag[] Flags = [CtlFlag.Number("rev", "The revision to export; 0 for the latest.")];

    public static async Task RunAsync(CtlContext context)
    {
        var revision = context.Flags.Number("rev");
        if (context.Arguments is not [var prefix] || revision < 0)
        {
            throw CtlException.BadArguments("export needs one prefix, or \"\" for all keys, and no negative --rev");
        }

        await using var client = await context.ConnectAsync();
        var reader = new PagedReader(client, context.CommandTimeout);
        var (start, end) = KeyRange.Of(prefix, isPrefix: true, isFrom: false);

        // On one terminal, the bar would garble the lines.
        using var progress = context.Console.TerminalRows() is null ? CtlProgress.Begin(context.Console, "keys") : null;
        var keys = 0L;
        await foreach (var page in reader.ScanAsync(start, end, revision))
        {
            context.Console.Terminated.ThrowIfCancellationRequested();
            foreach (var entry in page.Kvs)
            {
                ExportFile.Write(context.Out, entry);
            }

            progress?.Report(keys + page.Kvs.Count, keys + page.Count);
            (keys, revision) = (keys + page.Kvs.Count, page.Header.Revision);
        }

        ExportFile.WriteEnd(context.Out, revision, keys);
    }
}
