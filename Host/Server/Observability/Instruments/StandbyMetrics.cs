using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Metrics of following another cluster. All are 0 on an ordinary one.</summary>
internal static class StandbyMetrics
{
    public static void Register(MetricRegistry registry, MemberStandby standby)
    {
        registry.GaugeOf("actor_etcd_standby_active", "Whether this cluster is a standby that has not been promoted: 1 or 0.", () => standby.Status.IsActive ? 1 : 0);
        registry.GaugeOf(
            "actor_etcd_standby_lag_seconds",
            "Time since this member was last known to have all revisions of the source.",
            () => standby.Status.Lag.TotalSeconds);
        registry.GaugeOf("actor_etcd_standby_lag_revisions", "Revisions that this member lacked of the source's, as last polled.", () => standby.Status.LagRevisions);
        registry.GaugeOf(
            "actor_etcd_standby_users_wait_seconds",
            "Time for which the leader has held back keys until the source's users are compared or copied.",
            () => standby.Status.UsersWait.TotalSeconds);
        registry.GaugeOf(
            "actor_etcd_standby_diverged",
            "Whether the standby has stopped following because the source has, or may have, another history: 1 or 0.",
            () => standby.Status.State?.Phase == StandbyPhase.Diverged ? 1 : 0);
        registry.GaugeOf(
            "actor_etcd_standby_loading",
            "Whether the standby's first copy is incomplete, so that it serves no reads: 1 or 0.",
            () => standby.Status is { IsActive: true, State: null or { Phase: StandbyPhase.Loading } } ? 1 : 0);
        registry.GaugeOf(
            "actor_etcd_standby_promoting",
            "Whether a promotion is running or unfinished: 1 or 0.",
            () => standby.Status.State?.Phase == StandbyPhase.Promoting ? 1 : 0);
        registry.CounterOf("actor_etcd_standby_hash_checks_total", "Conclusive comparisons of the store with the source's.", () => standby.Follower?.Comparisons ?? 0);
        registry.CounterOf(
            "actor_etcd_standby_hash_mismatches_total",
            "Hashes that differed from the source's, after which the records were compared.",
            () => standby.Follower?.Mismatches ?? 0);
        registry.CounterOf("actor_etcd_standby_snapshots_total", "Snapshots that this member downloaded from the source.", () => standby.Follower?.Snapshots ?? 0);
    }
}
