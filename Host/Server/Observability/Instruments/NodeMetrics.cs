using ActorEtcd.Client;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>The metrics of a node under etcd's names, read at each scrape.</summary>
internal static class NodeMetrics
{
    public static void Register(MetricRegistry registry, EtcdNode node, string version)
    {
        var self = node.Settings.Raft.Id;
        registry.GaugeOf("etcd_server_has_leader", "Whether a leader exists: 1 or 0.", () => node.Status.Leader.IsNone ? 0 : 1);
        registry.GaugeOf("etcd_server_is_leader", "Whether this member is the leader: 1 or 0.", () => node.Status.Leader == self ? 1 : 0);
        registry.GaugeOf("etcd_server_is_learner", "Whether this member is a learner: 1 or 0.", () => node.Members.Find(self)?.IsLearner == true ? 1 : 0);
        registry.CounterOf("etcd_server_leader_changes_seen_total", "Leader changes seen.", () => node.Status.LeaderChanges);
        registry.GaugeOf("etcd_server_proposals_committed_total", "The index of the last committed entry.", () => node.Status.CommitIndex);
        registry.GaugeOf("etcd_server_proposals_applied_total", "The index of the last applied entry.", () => node.AppliedIndex);
        registry.GaugeOf("etcd_server_proposals_pending", "Proposals waiting to be applied.", () => node.PendingCommands);
        registry.CounterOf("etcd_server_proposals_failed_total", "Proposals that timed out or were refused.", () => node.FailedCommands);
        registry.CounterOf("etcd_server_slow_apply_total", "Batches of entries that took longer than --warning-apply-duration to apply.", () => node.Applied.SlowBatches);
        registry.CounterOf("etcd_server_read_indexes_failed_total", "Linearizable reads that timed out.", () => node.FailedReads);
        registry.CounterOf("etcd_server_slow_read_indexes_total", "Read index requests that were refused, and reads that timed out.", () => node.SlowReads);
        registry.CounterOf("etcd_server_heartbeat_send_failures_total", "Heartbeats that this leader sent late.", () => node.LateHeartbeats);
        registry.CounterOf(
            Symptom.HeartbeatDelayMetric, "The delay of the late heartbeats.", () => node.HeartbeatDelay.TotalSeconds);
        registry.CounterOf("etcd_mvcc_range_total", "Ranges read by this member, those of transactions included.", () => node.Applied.Ranges);
        registry.CounterOf("etcd_mvcc_put_total", "Puts applied by this member.", () => node.Applied.Puts);
        registry.CounterOf("etcd_mvcc_delete_total", "Deletions applied by this member.", () => node.Applied.Deletes);
        registry.CounterOf("etcd_mvcc_txn_total", "Transactions of several operations applied by this member.", () => node.Applied.Transactions);
        registry.GaugeOf("etcd_debugging_mvcc_total_put_size_in_bytes", "Total size of the records written by puts.", () => node.Applied.PutBytes);
        registry.GaugeOf("etcd_debugging_mvcc_slow_watcher_total", "Unsynced watchers.", () => node.Settings.Watch.Counters.Slow);
        RegisterOldNames(registry, node);
        PlaceholderMetrics.Register(registry);
        AlarmMetrics.Register(registry, node);
        var compared = node.Settings.HashCheckCounters;
        registry.CounterOf("actor_etcd_hash_comparisons_total", "Hashes of other members compared with this member's.", () => compared.Comparisons);
        registry.CounterOf("actor_etcd_hash_differences_total", "Hash comparisons that found divergence.", () => compared.Differences);
        registry.CounterOf("actor_etcd_scrubbed_bytes_total", "Bytes of sealed segments verified by scrubbing.", () => compared.VerifiedBytes);
        registry.CounterOf("actor_etcd_repaired_segments_total", "Corrupt segments repaired from peers, or purged.", () => compared.Mended);
        registry.GaugeOf(
            "actor_etcd_started_in_log_recovery",
            "Whether this member started in log recovery: 1 or 0.",
            () => node.Settings.Raft.LostLogGroup is null ? 0 : 1);
        registry.GaugeOf("actor_etcd_disk_full", "Whether this member refuses writes because its disk is full: 1 or 0.", () => node.Settings.Apply.Space.IsFull ? 1 : 0);
        registry.GaugeOf("etcd_mvcc_db_total_size_in_bytes", "Bytes of the whole database.", () => DatabaseSize.Of(node).TotalBytes);
        registry.GaugeOf("etcd_mvcc_db_total_size_in_use_in_bytes", "Live bytes of the database.", () => DatabaseSize.Of(node).LiveBytes);
        registry.GaugeOf("etcd_server_quota_backend_bytes", "The storage quota, in live bytes.", () => node.Settings.QuotaBytes);
        registry.GaugeOf("etcd_debugging_mvcc_keys_total", "Keys in the store.", () => node.View.KeyCount);
        registry.GaugeOf("etcd_debugging_mvcc_current_revision", "The newest revision.", () => node.View.Revision);
        registry.GaugeOf("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.", () => node.View.CompactRevision);
        registry.GaugeOf("etcd_debugging_auth_revision", "The revision of users and roles.", () => node.Auth.Revision);
        registry.Gauges("etcd_server_id", "Always 1; the label is this member's id.", "server_id").With(self.ToString()).Set(1);
        var release = typeof(NodeMetrics).Assembly.GetName().Version!.ToString(3);
        registry.Gauges("actor_etcd_version", "Always 1; the label is the release.", "version").With(release).Set(1);
        registry.Gauges("etcd_server_version", "Always 1; the label is the version.", "server_version").With(version).Set(1);
        registry.InfoOf(
            "etcd_cluster_version", "Always 1; the label is the cluster's version.", "cluster_version", () => VersionTexts.ShortClusterOf(node));
        registry.GaugeOf("actor_etcd_feature_level_supported", "The highest feature level that this binary supports.", () => node.Levels.Table.Supported);
        registry.GaugeOf("actor_etcd_feature_level_cluster", "The highest feature level that all members support; a disconnected member counts as the level in use, but at least as 6.", () => node.ClusterLevel);
        registry.GaugeOf("actor_etcd_feature_level_in_use", "The feature level in use; binaries below it are refused.", () => node.Levels.InUse);
    }

    /// <summary>Which features are switched on.</summary>
    public static void Register(MetricRegistry registry, FeatureGates features)
    {
        var enabled = registry.Gauges("etcd_server_feature_enabled", "Whether the feature gate is enabled and has an effect: 1 or 0.", "name", "stage");
        foreach (var (name, stage, isOn) in features.All)
        {
            enabled.With(name, stage).Set(isOn ? 1 : 0);
        }
    }

    // The names that etcd 3.4 and 3.5 use for metrics that were later renamed; older dashboards query them.
    private static void RegisterOldNames(MetricRegistry registry, EtcdNode node)
    {
        const string Prefix = "etcd_debugging_mvcc_";
        registry.CounterOf(Prefix + "range_total", "The same as etcd_mvcc_range_total.", () => node.Applied.Ranges);
        registry.CounterOf(Prefix + "put_total", "The same as etcd_mvcc_put_total.", () => node.Applied.Puts);
        registry.CounterOf(Prefix + "delete_total", "The same as etcd_mvcc_delete_total.", () => node.Applied.Deletes);
        registry.CounterOf(Prefix + "txn_total", "The same as etcd_mvcc_txn_total.", () => node.Applied.Transactions);
        registry.GaugeOf(Prefix + "db_total_size_in_bytes", "The same as etcd_mvcc_db_total_size_in_bytes.", () => DatabaseSize.Of(node).TotalBytes);
    }
}
