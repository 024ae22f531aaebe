using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Raft.Health;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>
/// The faults of single members. ActorEtcd's members judge themselves, and say so in a gauge and to
/// <c>safe-to-stop</c>. Those of etcd only export measurements.
/// </summary>
internal static class ConditionFindings
{
    public const string Sick = "actor_etcd_member_sick";

    private const string Stages = "actor_etcd_backlog_bytes";
    private const string Committed = "etcd_server_proposals_committed_total";
    private const string Fsyncs = "etcd_disk_wal_fsync_duration_seconds";

    private const long FreeBytesMin = 1 << 20;

    /// <summary>The threshold of the alert.</summary>
    private const double SlowFsyncSeconds = 0.25;

    /// <summary>The share of its window from which a member slows writes down.</summary>
    private const double BacklogShareMax = 2.0 / 3;

    /// <summary>In seconds. The date of a response is rounded, and may have been under way for a while.</summary>
    private const double ClockOffsetMax = 30;

    /// <summary>As long as <c>safe-to-stop</c> waits. A number of entries would say little under load.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(1);

    private static readonly Condition[] Conditions =
    [
        new(Cause.FullDisk, Outage.FullDisk.Phrase()!, "full_disk") { Measured = FullDisk },
        new(Cause.StalledDisk, MemberReadiness.StalledDisk, "stalled_disk"),
        new(Cause.StalledDisk, Outage.Backlog.Phrase()!, "backlog"),
        new(Cause.SlowDisk, MemberReadiness.SlowDisk, "slow_disk") { Measured = SlowFsyncs },
        new(Cause.Backlog, "cannot keep up with the writes") { Measured = Backlog },
        new(Cause.Recovering, QuorumStanding.Recovering, "recovering"),
        new(Cause.MemoryQuota, MemberReadiness.LacksMemory),
        new(Cause.NoLeader, Outage.Isolated.Phrase()!, "isolated"),
        new(Cause.NoLeader, Outage.NoLeader.Phrase()!, "no_leader") { Measured = MissesLeader },
        new(Cause.Lagging, QuorumStanding.Lagging, "lagging") { Measured = Lag },
        new(Cause.Clock, "has a clock that differs from this host's") { Measured = ClockOffset },
        Gauge(Cause.BackupIncident, "actor_etcd_backup_incident", "has a backup with an open incident",
            "the cluster was reverted or copied, or its backup has vanished"),
        Gauge(Cause.AuthFile, "actor_etcd_auth_file_unapplied", "lacks the current auth file",
            "it reports a file or password that is unusable or not applied, and its log says which"),
        Gauge(Cause.NoFsync, "actor_etcd_unsafe_no_fsync", "can lose acknowledged writes in a power failure",
            "it runs with --unsafe-no-fsync"),
    ];

    public static IEnumerable<Finding> Of(ClusterReport cluster) => cluster.Responding.SelectMany(member => Conditions
        .Select(condition => condition.FindingOf(cluster, member)).OfType<Finding>()
        .DistinctBy(static finding => finding.Cause));

    /// <summary>Whatever else makes a member unready, so that this and <c>safe-to-stop</c> cannot disagree.</summary>
    public static IEnumerable<Finding> Unexplained(ClusterReport cluster, IReadOnlyList<Finding> found) =>
        from member in cluster.Responding
        let readiness = cluster.ReadinessOf(member)
        where readiness is { Ready: false } && !found.Any(one => one.Cause < Cause.NotReady && one.IsAbout(member))
        select readiness.Problem == MemberReadiness.Silent
            ? LinkFindings.Explained(
                new(
                    Cause.PeerUrl,
                    [member],
                    $"{Who} runs, but does not respond at its peer URL.",
                    $"new calls of its peers get no response from it{LinkFindings.UrlsOf(member)}"),
                cluster.Responding.Where(peer => peer.Reaches(member) == false).Select(peer => (peer, member)))
            : new(Cause.NotReady, [member], $"{Who} is not ready.", $"safe-to-stop says that it {readiness.Problem}");

    public static bool HasFullDisk(MemberReport member)
        => member.Value("actor_etcd_disk_full") == 1 || member.Reports("no space left on its disk");

    private static Condition Gauge(Cause cause, string metric, string phrase, string evidence)
        => new(cause, phrase) { Measured = (_, member) => member.Value(metric) == 1 ? evidence : null };

    private static string? ClockOffset(ClusterReport cluster, MemberReport member)
        => member.Metrics?.ClockOffset?.TotalSeconds is { } offset && Math.Abs(offset) > ClockOffsetMax
            ? $"it is {Span(Math.Abs(offset))} {(offset > 0 ? "ahead" : "behind")}"
            : null;

    // A quiet member writes into preallocated files, and notices a full volume only when it needs the next one.
    private static string? FullDisk(ClusterReport cluster, MemberReport member)
        => HasFullDisk(member) ? "it rejects puts, because its volume has no space left"
            : member.Value("actor_etcd_disk_free_bytes") is >= 0 and < FreeBytesMin ? "it has under 1 MiB free"
            : null;

    private static string? SlowFsyncs(ClusterReport cluster, MemberReport member)
    {
        // An idle member has no new fsyncs, so its earlier ones count.
        var isBusy = member.Growth($"{Fsyncs}_count") > 0;
        double? Of(string metric) => isBusy ? member.Growth(metric) : member.Value(metric);
        return !member.IsActorEtcd && Of($"{Fsyncs}_sum") / Of($"{Fsyncs}_count") is >= SlowFsyncSeconds and var mean
            ? $"its {(isBusy ? "last fsyncs" : "fsyncs since the start")} took {(long)(mean * 1000)} ms on average"
            : null;
    }

    private static string? Backlog(ClusterReport cluster, MemberReport member)
    {
        bool IsBehind(MetricSet? metrics) => metrics?.Of(Stages).Sum(static stage => stage.Value)
            >= BacklogShareMax * metrics?.Value("actor_etcd_window_bytes");

        return IsBehind(member.Earlier) && IsBehind(member.Metrics)
            && member.Metrics!.Of(Stages).MaxBy(static stage => stage.Value) is { } slowest
                ? $"{(long)slowest.Value >> 20} MiB wait for the stage {slowest.Label("stage")}"
                : null;
    }

    private static string? MissesLeader(ClusterReport cluster, MemberReport member)
        => cluster.HasLeader && !member.HasLeader ? "it knows no leader, although another member does" : null;

    private static string? Lag(ClusterReport cluster, MemberReport member)
    {
        var committed = (long?)cluster.Responding
            .Where(other => member.Metrics?.At - other.Earlier?.At >= LagMax)
            .Max(static other => other.Earlier!.Value(Committed));
        return cluster.HasLeader && member.Applied < committed
            ? $"it has applied entry {member.Applied}, and entry {committed} was committed over a second before"
                + WhereLate(member, committed.Value)
            : null;
    }

    // A follower's commit index never passes the entries that it has.
    private static string WhereLate(MemberReport member, long committed)
    {
        var stage = member.Metrics?.Of(Stages).Where(static one => one.Label("stage") != "checkpoint")
            .Where(one => one.Value > 0 && member.Earlier?.Like(one, Stages) > 0).MaxBy(static one => one.Value);
        return stage?.Label("stage") == "wal" ? "; entries arrive, but its disk stores them late"
            : stage is not null || member.Value(Committed) >= committed
                ? "; entries arrive, but it applies them late, so check its CPU"
            : member.IsActorEtcd ? "; it has no backlog, so entries arrive late over its link to the leader"
            : "";
    }

    /// <param name="Phrase">The member's own words, which follow its name.</param>
    /// <param name="Reason">Its label in the gauge; null if it has none.</param>
    private sealed record Condition(Cause Cause, string Phrase, string? Reason = null)
    {
        /// <summary>Returns other evidence, or null.</summary>
        public Func<ClusterReport, MemberReport, string?>? Measured { get; init; }

        public Finding? FindingOf(ClusterReport cluster, MemberReport member)
        {
            var isSick = Reason is not null && member.Metrics?.Value(Sick, "reason", Reason) == 1;
            var isSaid = cluster.ReadinessOf(member) is { } said && (said.Problem == Phrase || said.Warning == Phrase);
            var evidence = Measured?.Invoke(cluster, member) ?? (isSick || isSaid ? "it reports this itself" : null);
            var finding = evidence is null ? null : new Finding(Cause, [member], $"{Who} {Phrase}.", evidence);
            return Cause == Cause.Recovering && QuorumFindings.HasLostData(cluster)
                ? finding?.ExplainedBy(FindingRow.LostQuorum)
                : finding;
        }
    }
}
