using System.Globalization;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Log;
using ActorEtcd.Persistence;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>The settings of a member that Akka's plug-ins can only receive as HOCON.</summary>
internal static class MemberHocon
{
    private const long ManifestBytesMax = 128L * 1024 * 1024;

    public static Akka.Configuration.Config Of(MemberSettings settings, MemberStart start)
    {
        // A peer message holds at least one entry, however large, or a checkpoint's manifest.
        var requestBytes = settings.Values.Get(SettingTable.RequestBytesMax);
        var frameBytes = Math.Max(ManifestBytesMax, (2L * requestBytes) + (1024 * 1024));
        return ConfigurationFactory.ParseString(string.Create(CultureInfo.InvariantCulture, $$"""
            akka.remote.etcd.frame-bytes-max = {{frameBytes}}b
            {{PersistenceConfig.JournalPluginId}} {
              directory = {{Quote(start.Directory.WalPath)}}
              cluster-id = "{{start.ClusterId:x}}"
              member-id = "{{start.Self}}"
            }
            {{PersistenceConfig.SnapshotPluginId}} {
              directory = {{Quote(start.Directory.SnapPath)}}
              keep = {{settings.Values.Get(SettingTable.SnapshotsMax)}}
            }
            """));
    }

    public static string Quote(string text)
        => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    /// <summary>
    /// The journal and snapshot store of a launch, counted from 1. Akka.Persistence creates each plug-in once per actor system, so a later
    /// launch, which has to read the files again, gets the same configuration under new ids.
    /// </summary>
    public static LogPlugins PluginsFor(ActorSystem system, int launch)
    {
        var first = new LogPlugins(PersistenceConfig.JournalPluginId, PersistenceConfig.SnapshotPluginId);
        if (launch == 1)
        {
            return first;
        }

        var plugins = new LogPlugins($"etcd-wal-{launch}", $"etcd-snap-{launch}");
        var sections = new HoconObject();
        sections.GetOrCreateKey(plugins.Journal).AppendValue(system.Settings.Config.GetConfig(first.Journal).Root.GetObject());
        sections.GetOrCreateKey(plugins.Snapshots).AppendValue(system.Settings.Config.GetConfig(first.Snapshots).Root.GetObject());
        var root = new HoconValue();
        root.AppendValue(sections);
        system.Settings.InjectTopLevelFallback(new Akka.Configuration.Config(new HoconRoot(root)));
        return plugins;
    }
}
