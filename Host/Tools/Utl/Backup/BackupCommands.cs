using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>The commands below <c>etcdutl backup</c>, and their flags.</summary>
internal static class BackupCommands
{
    private const string Own = "Flags";

    public static readonly FlagDefinition KeyFile = new("backup-key-file", FlagKind.Text, "", Own, "The key file that the cluster encrypts its backup with.");

    private static readonly FlagDefinition Timeline = new(
        "timeline",
        FlagKind.Text,
        "",
        Own,
        "The timeline's id or its beginning, as backup list shows it; needed if the URL holds several.");

    private static readonly FlagDefinition[] Source =
    [
        KeyFile,
        Timeline,
        new("scratch-dir", FlagKind.Text, "", Own, "An existing directory with space for a temporary copy of the data; defaults to the temporary directory, or that of --snapshot-file."),
    ];

    public static readonly FlagDefinition[] Target =
    [
        new("to-revision", FlagKind.Number, "0", Own, "The revision to go back to."),
        new("to-time", FlagKind.Text, "", Own, "The time to go back to: RFC 3339 with a zone, such as 2026-03-01T14:30:00Z, or an age, such as \"10m ago\"."),
    ];

    /// <summary>etcdctl's flags for reaching a cluster.</summary>
    public static readonly FlagDefinition[] Client =
    [
        .. CtlFlags.Globals
            .Where(static flag => flag.Name is not ("write-out" or "hex" or "debug" or "compat-version"))
            .Select(static flag => new FlagDefinition(
                flag.Name,
                flag.Kind switch { CtlFlagKind.Switch => FlagKind.Switch, CtlFlagKind.List => FlagKind.List, _ => FlagKind.Text },
                flag.Default,
                "Cluster flags, also read from etcdctl's ETCDCTL_* variables",
                flag.Help)),
    ];

    public static readonly UtlCommand[] All =
    [
        Command("list", "", "Shows the timelines of a continuous backup and what can be restored from them.", [KeyFile], BackupListCommand.RunAsync),
        Command(
            "verify",
            " [--endpoints <cluster to compare with>]",
            "Reads and restores a continuous backup in scratch space, and compares its hashes.",
            [.. Source, .. Client],
            BackupVerifyCommand.RunAsync),
        Command(
            "restore",
            " [--to-time <time> | --to-revision <revision>] --data-dir <output dir>",
            "Creates a member of a new cluster, or a snapshot file, from a continuous backup.",
            [
                .. Target,
                .. Source,
                new("snapshot-file", FlagKind.Text, "", Own, "Write an etcd snapshot to this new file instead of creating a member."),
                .. UtlFlags.Restore.Select(static flag => flag.Name switch
                {
                    "skip-hash-check" => flag with { Help = "Accept a replay whose hashes differ from the archived ones. Missing and corrupt objects are never skipped." },
                    "source-wal-dir" => flag with { Help = "Refused: a backup has no WAL directory." },
                    _ => flag,
                }),
            ],
            BackupRestoreCommand.RunAsync),
        Command(
            "undo",
            " --prefix <prefix> (--to-time <time> | --to-revision <revision>)",
            "Puts the keys of one prefix back into the running cluster as they were, after showing the difference.",
            [
                new("prefix", FlagKind.Text, "", Own, "Required. The keys to put back."),
                .. Target,
                new("keep-new", FlagKind.Switch, "false", Own, "Keep the keys that were created since, instead of deleting them."),
                new("dry-run", FlagKind.Switch, "false", Own, "Show the difference and change nothing."),
                new("yes", FlagKind.Switch, "false", Own, "Do not ask for confirmation."),
                .. Source,
                .. Client,
            ],
            BackupUndoCommand.RunAsync),
        Command(
            "accept",
            " --timeline <timeline>",
            "Ends the report of a reverted or copied cluster, or of a vanished backup. It deletes nothing.",
            [KeyFile, Timeline],
            BackupIncidents.AcceptAsync),
        Command(
            "release",
            " [--yes]",
            "Lists the states that retention keeps from before restarts of all members, and lets them expire.",
            [
                KeyFile,
                Timeline,
                new("yes", FlagKind.Switch, "false", Own, "Release them: none is the start of a copy of the cluster."),
            ],
            BackupReleaseCommand.RunAsync),
    ];

    private static UtlCommand Command(string name, string usage, string help, FlagDefinition[] flags, Func<BackupInvocation, Task<int>> run)
        => new($"backup {name}", $"<URL>{usage} [flags]", help, flags, arguments => BackupInvocation.RunAsync($"backup {name}", flags, arguments, run));
}
