using ActorEtcd.Backup;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Lifecycle;

namespace ActorEtcd.Host.Member.Backup;

/// <summary>
/// What the optional package ActorEtcd.Backup adds to a member. <see cref="BackupSettings.PluginClass"/> names the class, whose
/// constructor takes the settings, the <see cref="BackupStatus"/>, the <c>ActorSystem</c> and the log.
/// </summary>
internal interface IBackupPlugin
{
    /// <summary>Fails the start if the target shows that the key file is missing or wrong. An unreachable target does not.</summary>
    Task CheckKeyAsync(ulong clusterId, CancellationToken cancellation);

    void Start(EtcdNode node, BackupFeed feed, StartupSettings startup, IReadOnlyList<string> clientUrls);

    /// <summary>A graceful stop first uploads what is missing. Never throws.</summary>
    Task StopAsync(bool isGraceful);
}
