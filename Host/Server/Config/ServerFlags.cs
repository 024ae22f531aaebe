using ActorEtcd.Host.Server.Config;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>The flags of the server, with etcd's names and defaults: those of 3.4 to 3.7, and older ones that guides show.</summary>
internal static partial class ServerFlags
{
    private const string Bbolt = "the store is not bbolt.";

    public static readonly IReadOnlyList<FlagDefinition> All =
    [
        .. Member(), .. Clustering(), .. Arbiter(), .. Backup(), .. Standby(),
        .. Proxy(), .. Security(), .. Auth(), .. Logging(), .. Profiling(),
        .. Features(), .. Experimental(), .. Unsafe(), .. Compatibility(), .. OfOldGuides(), .. NoLongerUsed(),
    ];

    /// <summary>The server's help text, with every flag.</summary>
    public static string HelpText() => HelpText([]);

    /// <param name="tools">The other commands of the program.</param>
    internal static string HelpText(IEnumerable<(string Usage, string Help)> tools)
    {
        var text = new System.Text.StringBuilder();
        text.AppendLine("Usage:");
        Usage(text, "[flags]", "Start a server. Flags take one or two dashes, and can be set as ETCD_<FLAG> in the environment.");
        Usage(text, "--config-file <file>", "Start a server with the settings from a YAML file; other flags and environment variables are ignored.");
        Usage(text, "--version", "Show the version.");
        Usage(text, "-h | --help", "Show this text.");
        foreach (var (usage, help) in tools)
        {
            Usage(text, usage, help);
        }

        foreach (var section in All.GroupBy(static flag => flag.Section))
        {
            text.AppendLine();
            text.Append(section.Key).AppendLine(":");
            text.AppendLine();
            foreach (var flag in section)
            {
                text.Append("  --").Append(flag.Name).Append(" '").Append(flag.Default).AppendLine("'");
                text.Append("      ").AppendLine(flag.Help);
                if (flag.Notice is { } notice)
                {
                    text.Append("      Accepted without effect: ").AppendLine(notice);
                }
            }
        }

        return text.ToString();
    }

    private static IEnumerable<FlagDefinition> In(string section, IEnumerable<ServerFlag> rows)
        => rows.Select(row => row.In(section));

    private static void Usage(System.Text.StringBuilder text, string form, string help)
        => text.AppendLine().Append("  actor-etcd ").AppendLine(form).Append("      ").AppendLine(help);
}
