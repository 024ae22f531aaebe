using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>The continuous backup, and a standby's copy of its source.</summary>
internal static class CopyFindings
{
    private const string BackupEnabled = "actor_etcd_backup_enabled";
    private const string BackupAge = "actor_etcd_backup_age_seconds";

    // In seconds. Both normally stay around one, and a change of leader or a retried upload is no finding.
    private const double BackupAgeMax = 60;
    private const double FailingBackupAgeMax = 10;
    private const double StandbyLagMax = 60;

    /// <returns>Null without a backup.</returns>
    public static double? BackupAgeOf(ClusterReport cluster)
        => cluster.Highest(BackupEnabled) > 0 ? cluster.Highest(BackupAge) : null;

    /// <returns>Null unless the cluster is a standby.</returns>
    public static double? StandbyLagOf(ClusterReport cluster)
        => cluster.Highest("actor_etcd_standby_active") > 0 ? cluster.Highest("actor_etcd_standby_lag_seconds") : null;

    public static IEnumerable<Finding> Of(ClusterReport cluster) => OfBackup(cluster).Concat(OfStandby(cluster));

    private static IEnumerable<Finding> OfBackup(ClusterReport cluster)
    {
        foreach (var member in cluster.Responding)
        {
            var (age, failures) = (member.Value(BackupAge) ?? 0, member.Value("actor_etcd_backup_failures_total") ?? 0);
            if (age > (failures > 0 ? FailingBackupAgeMax : BackupAgeMax))
            {
                var evidence = $"{member.Name} uploads it; failed operations since its start: {(long)failures}";
                yield return new(Cause.BackupBehind, [member], $"The backup is {Span(age)} behind.", evidence);
            }

            if (BackupAgeOf(cluster) is not null && !member.IsLearner && member.Value(BackupEnabled) == 0)
            {
                yield return new(Cause.BackupMissing, [member], $"{Who} has no backup URL.", "other members have one");
            }
        }
    }

    private static IEnumerable<Finding> OfStandby(ClusterReport cluster)
    {
        var lag = StandbyLagOf(cluster);
        return lag is not null && cluster.Highest("actor_etcd_standby_diverged") > 0
                ? [new(Cause.StandbyDiverged, [], "This standby has diverged from its source.",
                    "it has stopped following, and may have the only copy of some writes")]
            : cluster.Highest("actor_etcd_standby_loading") > 0
                ? [new(Cause.StandbyLoading, [], "This standby has not finished its first copy.",
                    "it rejects reads until then")]
            : cluster.Highest("actor_etcd_standby_promoting") > 0
                ? [new(Cause.StandbyPromoting, [], "A promotion of this standby is running or unfinished.",
                    "it accepts no writes yet, and its source may be fenced")]
            : lag is > StandbyLagMax and var seconds
                ? [new(Cause.StandbyBehind, [], $"This standby is {Span(seconds)} behind its source.",
                    "it has not had all of the source's revisions for that long")]
            : [];
    }
}
