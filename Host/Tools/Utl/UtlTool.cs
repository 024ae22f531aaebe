using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Host.Tools.Utl.Backup;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>
/// <c>actor-etcd utl</c>: etcdutl's offline commands for ActorEtcd's files, and conversion from etcd. Results go to standard output and
/// progress to standard error. Exit codes are etcdutl's.
/// </summary>
internal static class UtlTool
{
    private const int NameWidth = 20;
    private const string DefaultProgram = "actor-etcd utl";
    private const string ServerPrefix = "etcdserver: ";

    private static readonly UtlCommand[] Commands =
    [
        new("snapshot status", "<filename>", "Shows hash, revision, keys and size of a snapshot.", [], UtlCommands.StatusAsync),
        new("snapshot restore", "<filename or data dir> --data-dir <output dir> [flags]", "Creates a member of a new cluster from a snapshot or from a dead member's data directory.", UtlFlags.Restore, UtlCommands.RestoreAsync),
        .. BackupCommands.All,
        new("hashkv", "<filename> [flags]", "Shows the hash of the history in a snapshot or an etcd database.", UtlFlags.HashKv, UtlCommands.HashKvAsync),
        new("defrag", "--data-dir <dir>", "Does nothing: ActorEtcd reclaims space while it runs.", UtlFlags.Defrag, UtlCommands.DefragAsync),
        new("migrate", "--from <etcd data dir> [flags]", "Converts the data directory of a stopped etcd to ActorEtcd's format.", UtlFlags.Migrate, UtlCommands.MigrateAsync),
        new("version", "", "Prints the version.", [], UtlCommands.VersionAsync),
    ];

    /// <summary>The commands as completion sees them.</summary>
    internal static CtlCommand Tree() => new()
    {
        Inherited = [.. UtlFlags.Globals.Where(static flag => flag.Name != "help").Select(CtlFlag.Of)],
        Children =
        [
            .. Commands.Where(static command => !command.Name.Contains(' ', StringComparison.Ordinal)).Select(static command => command.Node()),
            Group("snapshot", "Manages snapshots."),
            Group("backup", "Reads a continuous backup."),
            CtlCommand.Group("completion", "Prints a script that completes commands and flags in a shell.", [.. ShellScript.Commands()]),
        ],
    };

    /// <summary>Runs with the arguments after "utl".</summary>
    /// <param name="given">The command line.</param>
    /// <param name="program">The name under which the program was invoked.</param>
    /// <param name="console">Replaces the process's console for errors and for the backup commands.</param>
    public static async Task<int> RunAsync(string[] given, string program = DefaultProgram, CtlConsole? console = null)
    {
        switch (given)
        {
            case ["__complete", .. var begun]:
                Console.Out.Write(Completer.Lines(Tree(), begun));
                return CtlExit.Success;
            case ["completion", var shell] when ShellScript.Shells.Contains(shell):
                Console.Out.Write(ShellScript.Of(shell, program));
                return CtlExit.Success;
        }

        var arguments = WithFlagsBehind(given is ["help", .. var topic] ? [.. topic, "--help"] : given);
        var words = arguments.TakeWhile(static argument => !argument.StartsWith('-')).Take(2).ToArray();
        var command = Commands.FirstOrDefault(command => command.Name == string.Join(' ', words))
            ?? Commands.FirstOrDefault(command => words.Length > 0 && command.Name == words[0]);
        return await ReportErrorsAsync(console, async () =>
        {
            // A key prefix may hold any bytes.
            arguments = command?.Name == "backup undo" && console is null && given is not ["help", ..] ? WithFlagsBehind([.. RawCommandLine.Restore(given)]) : arguments;
            return command is null ? Overview(program, arguments) : await RunAsync(program, command, arguments[command.Name.Split(' ').Length..], console);
        });
    }

    /// <summary>Turns a failure into a line on standard error and an exit code.</summary>
    public static async Task<int> ReportErrorsAsync(CtlConsole? console, Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception failure) when (failure is BackupException or ClientRpcException)
        {
            return Refuse(failure.Message, CtlExit.Error);
        }
        catch (CtlException refusal)
        {
            var isTerminal = console?.ErrorIsTerminal() ?? !Console.IsErrorRedirected;
            return Refuse(refusal.Describe(isTerminal), refusal.ExitCode);
        }
        catch (EtcdException refusal)
        {
            // The error is local, so it has no server prefix.
            var text = EtcdErrors.Of(refusal.Error).Message;
            return Refuse(text.StartsWith(ServerPrefix, StringComparison.Ordinal) ? text[ServerPrefix.Length..] : text, CtlExit.Error);
        }
        catch (Exception failure) when (failure is EtcdDataException or BboltCorruptedException or DataDirException
            or ConfigException or SegmentWriteException or IOException or UnauthorizedAccessException)
        {
            return Refuse(FileFailure.Of(failure), CtlExit.Error);
        }
        catch (OutOfMemoryException)
        {
            return Refuse(MemoryCost.OutOfMemory, CtlExit.Error);
        }
        catch (Exception unexpected)
        {
            return Refuse($"unexpected failure: {unexpected.Message}", CtlExit.Error);
        }

        int Refuse(string reason, int exitCode)
        {
            var line = $"Error: {reason.ReplaceLineEndings(" ")}";
            if (console is null)
            {
                Console.Error.WriteLine(line);
            }
            else
            {
                console.Error.WriteLine(line);
                console.Error.Flush();
            }

            return exitCode;
        }
    }

    // etcd's documentation has the output format before the command.
    private static string[] WithFlagsBehind(string[] arguments)
    {
        var count = 0;
        while (count < arguments.Length && arguments[count].StartsWith('-'))
        {
            count += arguments[count] is "-w" || UtlFlags.Globals.Any(flag => flag.Kind != FlagKind.Switch && arguments[count].TrimStart('-') == flag.Name) ? 2 : 1;
        }

        return count < arguments.Length ? [.. arguments[count..], .. arguments[..count]] : arguments;
    }

    public static async Task<int> RunAsync(string program, UtlCommand command, string[] arguments, CtlConsole? console)
    {
        IReadOnlyList<FlagDefinition> flags = [.. command.Flags, .. UtlFlags.Globals];
        var parsed = UtlArguments.Parse(flags, arguments, program, console);
        if (parsed.Flags.Switch("help"))
        {
            Console.Out.Write(Help(program, command, flags));
            return CtlExit.Success;
        }

        return await command.RunAsync(parsed);
    }

    private static int Overview(string program, string[] arguments)
    {
        string[] topic = [.. arguments.Where(static argument => argument is not ("-h" or "--help" or "help"))];
        var known = Commands.Where(command => topic.Length == 0 || command.Name.StartsWith(topic[0] + " ", StringComparison.Ordinal)).ToArray();
        if (known.Length == 0)
        {
            throw new CtlException(CtlExit.Error, $"unknown command \"{string.Join(' ', topic)}\" for \"{program}\"");
        }

        // A scheduled job with a misspelt command, or with etcd 3.5's "backup --data-dir", must not appear to succeed.
        if (topic is ["backup", _, ..])
        {
            throw new CtlException(
                CtlExit.Error,
                $"\"{program} backup\" needs one of list, verify, restore and undo; to copy a data directory, use `ETCDCTL_API=2 etcdctl backup --data-dir DIR --backup-dir COPY`");
        }

        Console.Out.WriteLine($"Usage:\n  {program} <command> [flags]\n\nCommands:");
        foreach (var command in known)
        {
            Console.Out.WriteLine($"  {command.Name.PadRight(NameWidth)}{command.Help}");
        }

        if (topic.Length == 0)
        {
            Console.Out.WriteLine($"  {"completion <shell>".PadRight(NameWidth)}Prints a script that completes commands and flags: {string.Join(", ", ShellScript.Shells)}.");
        }

        Console.Out.Write(Sections(UtlFlags.Globals));
        Console.Out.WriteLine($"\nUse \"{program} <command> --help\" for the flags of a command.");
        return CtlExit.Success;
    }

    private static string Help(string program, UtlCommand command, IReadOnlyList<FlagDefinition> flags)
    {
        return $"{command.Help}\n\nUsage:\n  {program} {command.Name} {command.Usage}".TrimEnd() + "\n" + Sections(flags);
    }

    private static string Sections(IReadOnlyList<FlagDefinition> flags) => string.Concat(flags
        .GroupBy(static flag => flag.Section)
        .Select(static section => $"\n{section.Key}:\n" + string.Concat(section.Select(static flag => $"  --{flag.Name} '{flag.Default}'\n        {flag.Help}\n"))));

    private static CtlCommand Group(string name, string help) => CtlCommand.Group(name, help, [.. Commands
        .Where(command => command.Name.StartsWith(name + " ", StringComparison.Ordinal))
        .Select(static command => command.Node())]);
}
