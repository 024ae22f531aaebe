using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;

namespace ActorEtcd.Host.Member.Api;

/// <summary>Reports the state of this process's embedded members to the client's meter.</summary>
internal static class MemberGauges
{
    /// <summary>How to read each member, and the name of its actor system.</summary>
    private static readonly ConcurrentDictionary<Func<Reading>, string> Members = [];

    static MemberGauges()
    {
        Create("has_leader", "1", "Whether it runs and knows a leader.", static now
            => now.Status is { Leader.IsNone: false } ? 1 : 0);
        Create("is_leader", "1", "Whether it is the leader.", static now
            => now.Status is { } status && status.Leader == status.Member ? 1 : 0);
        Create("size", "By", "What counts against its quota.", static now => now.Status?.UsedBytes);
        Create("quota", "By", "The size at which writes stop.", static now => now.Status?.QuotaBytes);
        Create("backup.age", "s", "How long a write has waited for its upload.", static now
            => now.BackupAge?.TotalSeconds);
    }

    /// <param name="terminated">Ends the reports.</param>
    public static void Add(string system, Func<Reading> read, CancellationToken terminated)
    {
        Members[read] = system;
        terminated.Register(() => Members.TryRemove(read, out _));
    }

    private static void Create(string name, string unit, string description, Func<Reading, double?> valueOf)
    {
        StoreTelemetry.Meter.CreateObservableGauge($"actoretcd.member.{name}", Observe, unit, description);

        IEnumerable<Measurement<double>> Observe()
        {
            foreach (var (read, system) in Members)
            {
                if (valueOf(read()) is { } value)
                {
                    yield return new(value, StoreTelemetry.TagsOf(system, "embedded"));
                }
            }
        }
    }

    /// <param name="Status">Null while the node starts, and after it has failed.</param>
    /// <param name="BackupAge">Null without a backup.</param>
    internal readonly record struct Reading(EtcdStatus? Status, TimeSpan? BackupAge);
}
