using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Metrics of continuous backup.</summary>
internal static class BackupMetrics
{
    public static void Register(MetricRegistry registry, MemberBackup backup)
    {
        var status = backup.Status;
        registry.GaugeOf("actor_etcd_backup_enabled", "Whether this member has a backup URL.", () => backup.IsEnabled ? 1 : 0);
        registry.GaugeOf(
            "actor_etcd_backup_age_seconds",
            "How long the newest state has not been restorable from the backup; 0 unless this member uploads.",
            () => status.Age.TotalSeconds);
        registry.GaugeOf("actor_etcd_backup_revision", "The newest revision that the backup can restore; 0 unless this member uploads.", () => status.Revision);
        registry.GaugeOf(
            "actor_etcd_backup_incident",
            "Whether the cluster was reverted or copied, or its backup vanished; 0 unless this member uploads.",
            () => status.HasIncident ? 1 : 0);
        registry.CounterOf("actor_etcd_backup_failures_total", "Backup operations that failed and are retried.", () => status.Failures);
        registry.CounterOf("actor_etcd_backup_gaps_total", "Times that a range of revisions became unrestorable.", () => status.Gaps);
        registry.CounterOf("actor_etcd_backup_requests_total", "Requests to the backup target.", () => status.Requests);
        registry.CounterOf("actor_etcd_backup_uploaded_bytes_total", "Bytes written to the backup target, after compression.", () => status.UploadedBytes);
    }
}
