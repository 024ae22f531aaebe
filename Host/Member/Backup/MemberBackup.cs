using System.Reflection;
using ActorEtcd.Backup;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Nodes;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace ActorEtcd.Host.Member.Backup;

/// <summary>One member's part in continuous backup, for one run of its node.</summary>
internal sealed class MemberBackup(BackupSettings? settings, ActorSystem system, Action<LogLevel, string> log)
    : IMemberBackup
{
    private IBackupPlugin? _plugin;

    public bool IsEnabled => settings is not null;

    public BackupStatus Status { get; } = new(TimeProvider.System);

    /// <inheritdoc cref="MemberLifecycle.FindBackup"/>
    public static async Task<string?> FindAsync(
        BackupSettings? backup, StartDecision.Bootstrap first, CancellationToken cancellation)
    {
        if (backup is null)
        {
            return null;
        }

        var plugin = Load(backup, new BackupStatus(TimeProvider.System), static (_, _) => { });
        var hasTimeline = await plugin.HasTimelineAsync(first, cancellation).ConfigureAwait(false);
        await plugin.StopAsync(isGraceful: false).ConfigureAwait(false);
        return hasTimeline ? backup.Url.ToString() : null;
    }

    public Task PrepareAsync(ulong clusterId, string dataDirectory, CancellationToken cancellation)
    {
        if (settings is null)
        {
            return Task.CompletedTask;
        }

        if (settings.Url.Bucket is null && Path.GetRelativePath(dataDirectory, settings.Url.Path) is var below
            && !below.StartsWith("..", StringComparison.Ordinal) && !Path.IsPathRooted(below))
        {
            log(LogLevel.WarningLevel, $"backup: {settings.Url} is inside the data directory and would be lost with it; choose another disk");
        }

        _plugin = Load(settings, Status, log);
        return _plugin.CheckKeyAsync(clusterId, cancellation);
    }

    /// <summary>Adds the feed to the node's settings.</summary>
    public EtcdSettings Attach(EtcdSettings node)
    {
        if (settings is null)
        {
            return node;
        }

        var feed = new BackupFeed(TimeProvider.System, MemoryPlan.BackupFeed.Of(node.HeapBytes, node.RequestBytesMax));
        return node with { Apply = node.Apply with { BackupFeed = feed } };
    }

    public void Start(EtcdNode node, StartupSettings startup, IReadOnlyList<string> clientUrls) =>
        _plugin?.Start(system, node, node.Settings.Apply.BackupFeed!, startup, clientUrls);

    public Task StopAsync(bool isGraceful) => _plugin?.StopAsync(isGraceful) ?? Task.CompletedTask;

    private static IBackupPlugin Load(BackupSettings settings, BackupStatus status, Action<LogLevel, string> log)
    {
        var type = Type.GetType(settings.PluginClass) ?? throw new ConfigurationException(
            $"continuous backup needs the class {settings.PluginClass}; add the package ActorEtcd.Backup");
        const BindingFlags Flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
        return (IBackupPlugin)Activator.CreateInstance(type, Flags, null, [settings, status, log], culture: null)!;
    }
}
