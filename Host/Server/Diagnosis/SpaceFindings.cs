using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Quotas that are nearly full.</summary>
internal static class SpaceFindings
{
    /// <summary>The threshold of the alerts.</summary>
    private const double ShareMax = 0.8;

    private static readonly Limit[] Limits =
    [
        new(Cause.Quota, "The storage quota", StorageShare),
        new(Cause.MemoryQuota, "The memory quota",
            static one => one.Value("actor_etcd_memory_quota_used_bytes") / one.Value("actor_etcd_memory_quota_bytes")),
        new(Cause.PrefixQuota, "The quota of a prefix",
            static one => one.Value("actor_etcd_prefix_quota_max_use_ratio")),
        new(Cause.OpenFiles, "The limit of open files",
            static one => one.Value("process_open_fds") / one.Value("process_max_fds")),
    ];

    /// <summary>The sign is a part of the evidence, where a cause has several settings.</summary>
    private static readonly (Cause Cause, string Sign, string Metric, string Name)[] Settings =
    [
        (Cause.Quota, "", "etcd_server_quota_backend_bytes", "'--quota-backend-bytes'"),
        (Cause.MemoryQuota, "", "actor_etcd_memory_quota_bytes", "memory limit"),
        (Cause.OpenFiles, "", "process_max_fds", "limit of open files"),
        (Cause.Refusals, "connections", "actor_etcd_client_connections_limit", "'--max-client-connections'"),
        (Cause.Refusals, "streams", "actor_etcd_client_streams_limit", "'--max-client-streams'"),
        (Cause.Refusals, "watchers", "actor_etcd_client_watchers_limit", "'--max-client-watchers'"),
        (Cause.Refusals, "bytes", "actor_etcd_client_buffered_bytes_limit", "'--max-client-buffer-bytes'"),
    ];

    /// <summary>The first step if a limit is reached only where it is far lower than at another member.</summary>
    public static string? OddLimit(ClusterReport cluster, Finding finding) => (
        from setting in Settings
        where setting.Cause == finding.Cause && finding.Evidence.Contains(setting.Sign, StringComparison.Ordinal)
        let best = cluster.Members.MaxBy(one => one.Value(setting.Metric))
        where finding.Members.All(one => one.Value(setting.Metric) / best.Value(setting.Metric) <= ShareMax)
        select About(finding.Members, $"{Who} has a lower {setting.Name} than {best.Name}, so first make them equal. "))
        .FirstOrDefault();

    public static IEnumerable<Finding> Of(ClusterReport cluster) =>
        from limit in Limits
        let full = cluster.Responding.Where(limit.IsNear).OrderByDescending(limit.ShareOf).ToArray()
        where full.Length > 0
        select new Finding(
            limit.Cause,
            full,
            $"{limit.Name} is {(limit.ShareOf(full[0]) >= 1 ? "full" : "nearly full")}.",
            string.Join(", ", full.Select(member => $"{member.Name} uses {Percent(limit.ShareOf(member) ?? 0)}")));

    // ActorEtcd's quota counts the bytes in use, and etcd's the whole file.
    private static double? StorageShare(MemberReport member)
    {
        var used = member.IsActorEtcd
            ? member.Value("etcd_mvcc_db_total_size_in_use_in_bytes") + (member.Value("actor_etcd_v2_store_bytes") ?? 0)
            : member.Value("etcd_mvcc_db_total_size_in_bytes");
        return used / member.Value("etcd_server_quota_backend_bytes");
    }

    private sealed record Limit(Cause Cause, string Name, Func<MemberReport, double?> ShareOf)
    {
        /// <summary>A quota of zero is none.</summary>
        public bool IsNear(MemberReport member) => ShareOf(member) is > ShareMax and < double.PositiveInfinity;
    }
}
