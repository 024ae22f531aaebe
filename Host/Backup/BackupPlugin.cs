using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Backup;
using ActorEtcd.Client;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Persistence.Files;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Host.Backup;

/// <summary>The entry point of the package, which a member with a backup URL loads by name.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "StopAsync disposes the archive.")]
internal sealed class BackupPlugin : IBackupPlugin
{
    private static readonly TimeSpan KeyCheckTimeout = TimeSpan.FromSeconds(5);

    private readonly BackupSettings _settings;
    private readonly BackupStatus _status;
    private readonly Action<LogLevel, string> _log;
    private readonly BackupArchive _archive;
    private (BackupUploader Uploader, IActorRef Actor)? _running;
    private TimeSpan _stopTimeout;

    /// <exception cref="ConfigException">The key file is unusable. An unreachable target does not fail the start.</exception>
    public BackupPlugin(BackupSettings settings, BackupStatus status, Action<LogLevel, string> log)
    {
        (_settings, _status, _log) = (settings, status, log);
        try
        {
            var key = settings.KeyFile is null ? null : BackupKey.Load(settings.KeyFile);
            _archive = new BackupArchive(BackupArchive.TargetOf(settings.Url), key) { Status = status };
        }
        catch (BackupException invalid)
        {
            throw new ConfigException(invalid.Message);
        }
    }

    public async Task CheckKeyAsync(ulong clusterId, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(KeyCheckTimeout);
        try
        {
            await KeyCheck.RunAsync(_archive, clusterId, deadline.Token).ConfigureAwait(false);
        }
        catch (BackupKeyException mismatch)
        {
            throw new ConfigException($"cannot back up to {_archive.Location}: {FailureLog.ReasonOf(mismatch)}");
        }
        catch (Exception)
        {
            // The uploader reports what is wrong with the target, and checks the key before its first upload.
        }
    }

    public async Task<bool> HasTimelineAsync(StartDecision.Bootstrap first, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(KeyCheckTimeout);
        try
        {
            var directories = await _archive.ListDirectoriesAsync(deadline.Token).ConfigureAwait(false);
            var prefix = ObjectNames.DirectoryPrefix(first.Members.ClusterId);
            return directories.Any(directory => directory.StartsWith(prefix, StringComparison.Ordinal))
                || (await ReadAhead.AllAsync(directories, ListsMemberAsync, deadline.Token).ConfigureAwait(false))
                    .Contains(true);
        }
        catch (Exception)
        {
            // The uploader reports what is wrong with the target, and the incident once it can read it.
            return false;
        }

        async Task<bool> ListsMemberAsync(string directory, CancellationToken token)
        {
            try
            {
                var tree = await RunTree.ReadAsync(_archive, directory, newest: 1, token).ConfigureAwait(false);
                return tree.Runs.Values.Any(run => run.Addresses?.Any(one => IsOwn(one, run.Host)) == true);
            }
            catch (Exception)
            {
                // Another cluster shares the URL, with a key, a release or a user of its own.
                return false;
            }
        }

        // Other clusters can have the same client URL, and on other machines the same local peer URL.
        bool IsOwn(MemberAddress address, string? host) => address.Member == first.Self.Value
            || (first.Members.Find(first.Self)!.PeerUrls.Contains(address.Url)
                && (host == Environment.MachineName || !FirstHistoryCheck.IsLocal(address.Url)));
    }

    public void Start(
        ActorSystem system, EtcdNode node, BackupFeed feed, StartupSettings startup, IReadOnlyList<string> clientUrls)
    {
        if (_settings.Url.Bucket is null)
        {
            _ = Task.Run(() => CreateDirectory(_settings.Url.Path));
        }

        // An embedded node stops within one phase of CoordinatedShutdown, which also has to drain its listeners.
        _stopTimeout = TimeSpan.FromSeconds(node.Settings.HasClusterOfMembers ? 4 : 2);
        var marker = Path.GetFullPath(Path.Combine(startup.DataDirectory, "member", TargetMarker.FileName));
        var source = new NodeSource(node, feed, startup, clientUrls, system);
        var uploader = new BackupUploader(new BackupContext(_archive, source, _status, _settings.Retention, _log)
        {
            Host = Environment.MachineName,
            Marker = new TargetMarker(marker, _settings.Url),
        });
        _running = (uploader, ((ExtendedActorSystem)system).SystemActorOf(BackupActor.Props(uploader), $"etcd-backup-{ObjectNames.NewId()}"));
        feed.OnBurst = () => _running.Value.Actor.Tell(new BackupActor.Burst(), ActorRefs.NoSender);
    }

    public async Task StopAsync(bool isGraceful)
    {
        if (_running is var (uploader, actor))
        {
            actor.Tell(PoisonPill.Instance);
            await uploader.StopAsync(isGraceful ? _stopTimeout : TimeSpan.Zero).ConfigureAwait(false);
        }

        _archive.Dispose();
    }

    // Only at the start: a directory that disappears later is an unmounted volume, and the uploader waits for it.
    private void CreateDirectory(string path)
    {
        try
        {
            if (!Directory.Exists(path))
            {
                DurableFiles.CreateDirectory(path);
                _log(LogLevel.WarningLevel, $"backup: created the directory {path}; if it should have existed, check that its volume is mounted");
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _log(LogLevel.WarningLevel, $"backup: cannot create the directory {path}: {failure.Message}");
        }
    }
}
