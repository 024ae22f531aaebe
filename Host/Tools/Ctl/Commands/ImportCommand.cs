using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Restore.Undo;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>
/// The <c>import</c> command. It compares a whole <see cref="ExportFile"/> with the cluster, and only then writes the
/// keys that differ, each unless it has changed since. So a repetition goes on where an interrupted import stopped.
/// </summary>
internal sealed partial class ImportCommand(CtlContext context, ClusterClient client, ImportPlan plan)
{
    public const string Description =
        "Reads the whole file before it writes, and lists the keys that exist with another value (~). If there are\n"
        + "any, it writes nothing without --overwrite or --keep-existing. It deletes no key, skips those that had a\n"
        + "lease, and leaves alone those that have one (!). Repeat it after an interruption.\n"
        + "The file - is standard input.";

    public static readonly CtlFlag[] Flags =
    [
        CtlFlag.Switch("overwrite", "Replace the keys that exist with another value."),
        CtlFlag.Switch("keep-existing", "Create only the keys that are missing."),
        CtlFlag.Switch("dry-run", "Show what would change, and write nothing."),
    ];

    private const int BatchKeys = 500;
    private const int BatchBytes = 4 << 20;

    private readonly PagedReader _reader = new(client, context.CommandTimeout);
    private readonly RestoreProgress _progress = RestoreProgress.On(context.Console);
    private readonly bool _overwrites = context.Flags.Switch("overwrite");
    private readonly bool _keepsExisting = context.Flags.Switch("keep-existing");
    private long _missing;
    private long _different;
    private long _equal;
    private long _hadLease;
    private long _hasLease;

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments is not [var path])
        {
            throw CtlException.BadArguments("import needs one file, or - for standard input");
        }

        if (context.Flags.Switch("overwrite") && context.Flags.Switch("keep-existing"))
        {
            throw CtlException.BadArguments("--overwrite and --keep-existing contradict each other; give one");
        }

        await using var file = path == "-" ? null : Open(path);
        await using var client = await context.ConnectAsync();
        using var plan = new ImportPlan();
        var import = new ImportCommand(context, client, plan);
        await import.CompareAsync(file ?? context.Console.In);
        await import.WriteAsync();
    }

    [GeneratedRegex(@"v1/events/[\w.%-]*/[0-9a-f]{16}/[0-9a-f]{16}\z")]
    private static partial Regex JournalRecord();

    private static FileStream Open(string path)
    {
        try
        {
            return File.OpenRead(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CtlException(CtlExit.Error, FileFailure.Of(failure, path));
        }
    }

    private async Task CompareAsync(Stream file)
    {
        var (batch, bytes, read) = (new List<ExportFile.Entry>(), 0L, 0L);
        await foreach (var entry in ExportFile.ReadAsync(file, context.Console.Terminated))
        {
            read++;
            if (JournalRecord().IsMatch(entry.Key.ToStringUtf8()))
            {
                throw new CtlException(
                    CtlExit.InvalidInput,
                    $"nothing was written: {GoText.Quote(entry.Key.Span)} belongs to a journal, whose offsets depend "
                    + "on revisions that an import changes; move it with a snapshot or EtcdPersistence.CopyAsync");
            }

            if (entry.HasLease)
            {
                // A lock or a registration would come back without its owner, and never expire.
                _hadLease++;
                continue;
            }

            batch.Add(entry);
            bytes += entry.Key.Length + entry.Value.Length;
            if (batch.Count == BatchKeys || bytes >= BatchBytes)
            {
                await CompareAsync(batch);
                (batch, bytes) = ([], 0);
                _progress.Report($"compared {read} keys");
            }
        }

        await CompareAsync(batch);
        context.Out.WriteLine($"{_missing} missing, {_different} with another value (~), {_equal} equal"
            + (_hasLease > 0 ? $", {_hasLease} left alone (!)" : "")
            + (_hadLease > 0 ? $", {_hadLease} skipped because they had a lease" : ""));
    }

    // Each page begins at a key of the file, so the cluster's other keys cost at most a page for each of those.
    private async Task CompareAsync(List<ExportFile.Entry> batch)
    {
        for (var next = 0; next < batch.Count;)
        {
            var page = await _reader.ReadAsync(batch[next].Key, PagedReader.After(batch[^1].Key));
            var live = page.Kvs.ToDictionary(static entry => entry.Key);
            while (next < batch.Count
                && (!page.More || batch[next].Key.Span.SequenceCompareTo(page.Kvs[^1].Key.Span) <= 0))
            {
                var entry = batch[next++];
                Compare(entry, live.GetValueOrDefault(entry.Key));
            }
        }
    }

    private void Compare(ExportFile.Entry entry, KeyValue? live)
    {
        if (live is null)
        {
            _missing++;
            plan.Add(new(entry.Key, entry.Value.Memory, ModRevision: 0));
        }
        else if (live.Lease != 0)
        {
            _hasLease++;
            context.Out.WriteLine($"! {GoText.Quote(live.Key.Span)} is left alone: it has a lease");
        }
        else if (live.Value == entry.Value)
        {
            _equal++;
        }
        else
        {
            _different++;
            context.Out.WriteLine(PrefixDifference.ChangeLine(live.Key.Span, live.Value.Span, entry.Value.Span));
            if (_overwrites)
            {
                plan.Add(new(entry.Key, entry.Value.Memory, live.ModRevision, live.Value.Length));
            }
        }
    }

    private async Task WriteAsync()
    {
        if (context.Flags.Switch("dry-run"))
        {
            return;
        }

        if (_different > 0 && !_overwrites && !_keepsExisting)
        {
            throw new CtlException(
                CtlExit.Error,
                $"nothing was written: {_different} keys exist with another value; add --overwrite or --keep-existing");
        }

        context.Out.Flush();
        var writer = new UndoWriter(client, context.CommandTimeout, _progress) { Total = plan.Count };
        try
        {
            foreach (var batch in plan.Batches())
            {
                await writer.WriteAsync(batch, context.Console.Terminated);
            }
        }
        catch (ClientRpcException failure)
        {
            throw new CtlException(
                CtlExit.Error,
                $"{failure.Message}, after {writer.Written} of {plan.Count} keys; repeat the command to continue");
        }

        context.Out.WriteLine($"Wrote {writer.Written} keys.");
        if (writer.Refused + (_keepsExisting ? 0 : _hasLease) is > 0 and var left)
        {
            throw new CtlException(CtlExit.Error, $"{left} keys were left as they are, for the reasons above");
        }
    }
}
