using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The parsed arguments of <c>watch</c>: the request, and an optional command to run for each event.</summary>
internal sealed record WatchArguments(WatchCreateRequest Request, IReadOnlyList<string> Command)
{
    private const string KeyVariable = "ETCDCTL_WATCH_KEY";
    private const string EndVariable = "ETCDCTL_WATCH_RANGE_END";
    private const string BadNumber = "bad number of arguments";
    private const string Separator = "--";

    public static readonly CtlFlag[] Flags =
    [
        CtlFlag.Switch("interactive", "Read the watches from standard input.", 'i'),
        CtlFlag.Switch("prefix", "Match all keys with this prefix."),
        CtlFlag.Number("rev", "Start watching at this revision."),
        CtlFlag.Switch("prev-kv", "Print the previous key and value with each event."),
        CtlFlag.Switch("progress-notify", "Request periodic progress notifications."),
    ];

    /// <exception cref="CtlException">The range end variable is set without the key variable.</exception>
    public static (string Key, string End) Variables(CtlConsole console)
    {
        string key = console.Variable(KeyVariable) ?? "";
        string end = console.Variable(EndVariable) ?? "";
        return key.Length > 0 || end.Length == 0
            ? (key, end)
            : throw CtlException.BadArguments($"{KeyVariable} is empty but got {EndVariable}={GoText.Quote(end)}");
    }

    /// <summary>Parses the command line.</summary>
    /// <exception cref="CtlException">Too few or too many arguments.</exception>
    public static WatchArguments Of(CtlContext context)
    {
        var command = CommandOf(context.RawArguments);
        var keys = context.Arguments.Take(context.Arguments.Count - command.Count).ToArray();
        bool isEmpty = command.Count == 0 && context.RawArguments.Count == 0;
        return Of(context.Flags, keys, command, Variables(context.Console), isEmpty);
    }

    /// <summary>Parses the words after "watch" in interactive mode.</summary>
    /// <exception cref="CtlException">The flags or the number of arguments are invalid.</exception>
    public static WatchArguments Of(IReadOnlyList<string> words, CtlConsole console)
    {
        var command = CommandOf(words);
        var flags = new CtlFlagValues(Flags);
        var positional = flags.Parse(words);
        var keys = positional.Take(positional.Count - command.Count).ToArray();
        return Of(flags, keys, command, Variables(console), isEmpty: command.Count == 0 && keys.Length == 0);
    }

    private static WatchArguments Of(
        CtlFlagValues flags, string[] keys, IReadOnlyList<string> command, (string Key, string End) variables, bool isEmpty)
    {
        bool hasVariable = variables.Key.Length > 0;
        if (isEmpty && !hasVariable)
        {
            throw CtlException.BadArguments(BadNumber);
        }

        if (keys.Length > 0 && hasVariable)
        {
            throw CtlException.BadArguments(BadNumber + " (found conflicting environment key)");
        }

        if (hasVariable)
        {
            keys = variables.End.Length > 0 ? [variables.Key, variables.End] : [variables.Key];
        }

        return keys.Length > 0
            ? new WatchArguments(RequestOf(flags, keys), command)
            : throw CtlException.BadArguments(BadNumber);
    }

    private static WatchCreateRequest RequestOf(CtlFlagValues flags, string[] keys)
    {
        bool isPrefix = flags.Switch("prefix");
        if (isPrefix && keys.Length == 2)
        {
            throw CtlException.BadArguments("`range_end` and `--prefix` are mutually exclusive");
        }

        var (key, end) = KeyRange.Of(keys[0], isPrefix, isFrom: false);
        return new WatchCreateRequest
        {
            Key = key.IsEmpty ? KeyRange.Zero : key,
            RangeEnd = keys.Length == 2 ? LosslessUtf8.ToByteString(keys[1]) : end,
            StartRevision = flags.Number("rev"),
            PrevKv = flags.Switch("prev-kv"),
            ProgressNotify = flags.Switch("progress-notify"),
            Fragment = true,
        };
    }

    private static IReadOnlyList<string> CommandOf(IReadOnlyList<string> words)
    {
        int separator = words.ToList().IndexOf(Separator);
        if (separator < 0)
        {
            return [];
        }

        return separator < words.Count - 1
            ? [.. words.Skip(separator + 1)]
            : throw CtlException.BadArguments(BadNumber + " (found separator --, but no commands)");
    }
}
