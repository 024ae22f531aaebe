using ActorEtcd.Host.Backup.Format;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>Logs a timeline's open incident, and closes it when an operator has accepted it.</summary>
internal sealed class IncidentMonitor(BackupContext context, RunWriter runs)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LogInterval = TimeSpan.FromHours(1);

    private TimeSpan _lookAt = context.Now + LookInterval;
    private TimeSpan _logAt = TimeSpan.MinValue;

    public async Task StepAsync(CancellationToken cancellation)
    {
        if (runs.Incident is not { } incident)
        {
            return;
        }

        var archive = context.Archive;
        if (context.Now >= _logAt)
        {
            _logAt = context.Now + LogInterval;
            var source = archive.IsEncrypted ? "BACKUP_URL --backup-key-file KEY_FILE" : "BACKUP_URL";
            var description = incident.Describe(runs.Timeline, source);
            context.Log(LogLevel.ErrorLevel, $"backup: in {archive.Location}, {description}");
        }

        if (context.Now >= _lookAt)
        {
            _lookAt = context.Now + LookInterval;
            if (await BackupIncident.IsAcceptedAsync(archive, runs.Directory, cancellation).ConfigureAwait(false))
            {
                runs.Incident = null;
                context.Log(LogLevel.InfoLevel, $"backup: the incident of timeline {runs.Timeline} was accepted");
            }
        }
    }
}
