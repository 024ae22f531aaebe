using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Platform;

namespace ActorEtcd.Host.Tools.Init;

/// <summary><c>init pack</c> and <c>init install</c>, the two ends of the pipes that <c>init</c> prints.</summary>
internal static class TransferCommands
{
    public const string Usage = """
          actor-etcd init pack DIR/MEMBER HOST PARTS | ssh root@HOST actor-etcd init install
              Update a running host, unless the folder is outdated. PARTS lists cas, keys, lists, revocations or ledger.
              install also takes --config-dir (/etc/etcd), and the --user (etcd) whose group may read the files.
          actor-etcd init pack DIR/MEMBER HOST all
              Write the whole folder as a tar archive, for a new host.
        """;

    private static readonly FlagDefinition[] InstallFlags =
    [
        new("config-dir", FlagKind.Text, "/etc/etcd", "Init", "Where the settings and certificates are."),
        new("user", FlagKind.Text, "etcd", "Init", "The account of the member, if root runs this; empty for root."),
    ];

    public static IReadOnlyList<CtlCommand> Commands { get; } =
    [
        new("pack", "Write a member's files to a pipe.", run: null),
        new("install", "Update a host.", run: null, [.. InstallFlags.Select(CtlFlag.Of)]),
    ];

    public static void Run(string[] arguments)
    {
        switch (arguments)
        {
            case ["pack", var folder, var host, var parts] when Console.IsOutputRedirected:
                Pack(MemberFolder.At(folder), host, parts);
                break;
            case ["install", .. var rest] when Console.IsInputRedirected:
                Install(rest);
                break;
            default:
                throw Misuse();
        }
    }

    private static ConfigException Misuse()
        => new("use 'actor-etcd init pack DIR/MEMBER HOST PARTS | ssh root@HOST actor-etcd init install'; see --help");

    private static void Pack(MemberFolder folder, string host, string parts)
    {
        // A command that was printed before 'init replace' would give the revoked machine its successor's keys.
        if (!folder.IsAt(host))
        {
            throw new ConfigException($"NOT COPIED: {folder.Location} is for {folder.Member.Host}, not {host}. "
                + "Discard commands from before a replacement. If only the address has changed, correct the command");
        }

        using var output = Console.OpenStandardOutput();
        if (parts == HostCommands.WholeFolder)
        {
            FolderArchive.Write(folder.Location, output);
        }
        else
        {
            HostUpdate.Of(folder, parts.Split(',')).Write(output);
        }
    }

    private static void Install(string[] arguments)
    {
        var flags = FlagParser.ParseTool(FlagParser.ToolDialect, InstallFlags, arguments, out var words);
        if (words.Count > 0)
        {
            throw Misuse();
        }

        // Closing the pipe before its end would make the sender fail.
        using var pipe = StandardInput.Open();
        using var input = new MemoryStream();
        pipe.CopyTo(input);
        input.Position = 0;

        var account = new ServiceAccount(flags.TextOrNull("user"));
        var host = new HostFolder(Path.GetFullPath(flags.Text("config-dir")), account);
        host.Install(HostUpdate.Read(input), DateTimeOffset.UtcNow);
    }
}
