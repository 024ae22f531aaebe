using System.ComponentModel;
using ActorEtcd.Host.Server.Config;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>The flags of the server, with etcd's names and defaults: those of 3.4 to 3.7, and older ones that guides show.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class ServerFlags
{
    private const string Bbolt = "the store is not bbolt.";

    public static readonly IReadOnlyList<FlagDefinition> All =
    [
        .. Member(), .. Clustering(), .. Arbiter(), .. Backup(), .. Standby(),
        .. Proxy(), .. Security(), .. Auth(), .. Logging(), .. Profiling(),
        .. Features(), .. Experimental(), .. Unsafe(), .. Compatibility(), .. OfOldGuides(), .. NoLongerUsed(),
    ];

    /// <summary>The help text, complete.</summary>
    public static string HelpText()
    {
        var text = new System.Text.StringBuilder();
        text.AppendLine("Usage:");
        Usage(text, "[flags]", "Start a server. Flags take one or two dashes, and can be set as ETCD_<FLAG> in the environment.");
        Usage(text, "--config-file <file>", "Start a server with the settings from a YAML file; other flags and environment variables are ignored.");
        Usage(text, "--version", "Show the version.");
        Usage(text, "-h | --help", "Show this text.");
        Usage(text, "demo [flags]", "Try a local cluster with temporary data, and break its members; see 'actor-etcd demo --help'.");
        Usage(text, "init [flags]", "Write a secured cluster's certificates and settings; see 'actor-etcd init --help'.");
        Usage(text, "diagnose [flags]", "Say what is wrong with a cluster; see 'actor-etcd diagnose --help'.");
        Usage(text, "recover [flags]", "Rebuild a cluster after a disaster; see 'actor-etcd recover --help'.");
        Usage(text, "bench put|range|watch|... [flags]", "Benchmark any etcd endpoint; see 'actor-etcd bench --help'.");
        Usage(text, "utl snapshot|migrate|... [flags]", "Administer data files offline, as etcdutl; see 'actor-etcd utl --help'.");
        Usage(text, "ctl put|get|watch|... [flags]", "Access a server, as etcdctl; see 'actor-etcd ctl --help'.");
        Usage(text, "gateway start [flags]", "Forward TCP connections to a cluster; see 'actor-etcd gateway --help'.");
        Usage(text, "grpc-proxy start [flags]", "Proxy that coalesces watches, lease renewals and reads of many clients; see 'actor-etcd grpc-proxy --help'.");
        Usage(text, "dashboard --endpoints <list> [flags]", "Serve the dashboard for any etcd; see 'actor-etcd dashboard --help'.");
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
