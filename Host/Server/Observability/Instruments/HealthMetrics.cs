using ActorEtcd.Client;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Flow;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>What is wrong with this member or its links, and why it has given up the leadership.</summary>
internal static class HealthMetrics
{
    public const string Sick = "actor_etcd_member_sick";
    public const string LinkDown = "actor_etcd_peer_link_down";
    public const string Pair = "actor_etcd_pair_reason";

    public static void Register(MetricRegistry registry, EtcdNode node)
    {
        registry.GaugesOf(Sick, "Whether this member is sick for this reason: 1 or 0.", ["reason"], () =>
        [
            Series("slow_disk", node.Disk == DiskHealth.Slow),
            Series("stalled_disk", node.Disk == DiskHealth.Stalled),
            Series("backlog", RefusesFor(Outage.Backlog)),
            Series("isolated", RefusesFor(Outage.Isolated)),
            Series("no_leader", RefusesFor(Outage.NoLeader)),
            Series("lagging", RefusesFor(Outage.Lagging)),
            Series("recovering", node.Serving.State == ServingState.Recovering),
            Series("full_disk", RefusesFor(Outage.FullDisk)),
        ]);
        registry.GaugesOf(
            LinkDown,
            "Whether the peer does not respond to this member: 1 or 0.",
            ["peer"],
            () => node.Settings.Reachability.Current.Select(static peer => Series(peer.Key.ToString(), !peer.Value.IsReachable)));
        registry.GaugeOf(
            "actor_etcd_writes_stalled",
            "Whether this member has a leader and log entries, and has applied none for several seconds: 1 or 0.",
            () => node.AreWritesStalled ? 1 : 0);
        registry.GaugesOf(
            "actor_etcd_backlog_bytes",
            "Bytes of committed entries that wait for this stage.",
            ["stage"],
            () =>
            [
                (["wal"], node.BacklogBytesOf(Stage.Wal)),
                (["apply"], node.BacklogBytesOf(Stage.Apply)),
                (["checkpoint"], node.BacklogBytesOf(Stage.Checkpoint)),
            ]);
        registry.GaugeOf(
            "actor_etcd_window_bytes",
            "The backlog beyond which entries wait in the WAL, and this member admits none as the leader.",
            () => node.Settings.Raft.WindowBytes);
        registry.GaugesOf(
            "actor_etcd_pair_state",
            "Whether this member sees its pair in this state: 1 or 0. All are 0 without an arbiter.",
            ["state"],
            () => StatesOf(node.Pair.Current.Protection));
        registry.GaugesOf(
            Pair,
            "1, with the reason for the state of the pair.",
            ["reason"],
            () => [Series(node.Pair.Current.Reason.Label(), holds: true)]);
        foreach (var (reason, label) in new[] { (MoveReason.Links, "links"), (MoveReason.Disk, "disk"), (MoveReason.Priority, "priority") })
        {
            registry.CountersOf(
                "actor_etcd_leader_moves_total", "Transfers to a better leader that this member has begun.", "reason", label, () => node.MovesFor(reason));
        }

        bool RefusesFor(Outage reason)
            => node.Serving.Verdict() == new ServingVerdict(ServingAction.GoElsewhere, reason);
    }

    private static IEnumerable<(string[] Labels, double Value)> StatesOf(Protection current) =>
        Enum.GetValues<Protection>().Except([Protection.Off]).Select(state => Series(state.Label(), state == current));

    private static (string[] Labels, double Value) Series(string label, bool holds) => ([label], holds ? 1 : 0);
}
