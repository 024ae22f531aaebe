using ActorEtcd.Backup;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Lifecycle;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Backup;

/// <summary>
/// What the optional package ActorEtcd.Backup adds to a member. <see cref="BackupSettings.PluginClass"/> names the class, whose
/// constructor takes the settings, the <see cref="BackupStatus"/> and the log.
/// </summary>
internal interface IBackupPlugin
{
    /// <summary>Fails the start if the target shows that the key file is missing or wrong. An unreachable target does not.</summary>
    Task CheckKeyAsync(ulong clusterId, CancellationToken cancellation);

    /// <summary>
    /// Whether the target has a timeline of the cluster, or one that ends with the founder's id or peer URL. A restore
    /// gives the cluster another id, and can give the member one. An unreachable target has none.
    /// </summary>
    Task<bool> HasTimelineAsync(StartDecision.Bootstrap first, CancellationToken cancellation);

    void Start(
        ActorSystem system, EtcdNode node, BackupFeed feed, StartupSettings startup, IReadOnlyList<string> clientUrls);

    /// <summary>A graceful stop first uploads what is missing. Never throws.</summary>
    Task StopAsync(bool isGraceful);
}
