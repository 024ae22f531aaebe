using ActorEtcd.Client;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>The cluster's alarms, read from the replicated state, so that they also show after a restart.</summary>
internal static class AlarmMetrics
{
    public static void Register(MetricRegistry registry, EtcdNode node) => registry.GaugesOf(
        "etcd_debugging_server_alarms", "Whether the alarm of a member is active: 1 or 0.", ["server_id", "alarm_type"], () => SeriesOf(node));

    // The member's own series always exist, so that a query can tell "no alarm" from "no metric".
    private static IEnumerable<(string[] Labels, double Value)> SeriesOf(EtcdNode node)
    {
        var (active, self) = (node.Alarms, node.Settings.Raft.Id);
        foreach (var alarm in active.Union([new(self, AlarmType.NoSpace), new(self, AlarmType.Corrupt)]))
        {
            yield return ([alarm.Member.ToString(), alarm.Alarm.ToString().ToUpperInvariant()], active.Contains(alarm) ? 1 : 0);
        }
    }
}
