using ActorEtcd.Client;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Metrics of prefix quotas. They name no prefix, because anyone may read metrics.</summary>
internal static class QuotaMetrics
{
    public static void Register(MetricRegistry registry, EtcdNode node)
    {
        registry.GaugeOf("actor_etcd_prefix_quotas", "The number of prefix quotas.", () => node.View.Quotas.Accounts.Length);
        registry.GaugeOf(
            "actor_etcd_prefix_quota_max_use_ratio",
            "The highest use of any prefix quota's bytes, keys or history; 1 is full.",
            () => QuotaService.StatusOf(node).Select(QuotaRows.UseOf).DefaultIfEmpty().Max());
        registry.CounterOf("actor_etcd_prefix_quota_refusals_total", "Writes through this member that a prefix quota refused.", () => node.QuotaRefusals);
    }
}
