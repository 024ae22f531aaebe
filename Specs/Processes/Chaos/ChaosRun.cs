using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Chaos.Machines;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Runs a cluster under load and faults, then stops the faults. The cluster must recover and converge to a state that is consistent
/// with every client observation.
/// </summary>
internal sealed class ChaosRun(ChaosSettings settings)
{
    private const int Watches = 3;

    private static readonly string[] Prefixes = ["shared/", "list/"];

    private static readonly TimeSpan DrainWithin = TimeSpan.FromSeconds(180);
    private static readonly TimeSpan SearchWithin = TimeSpan.FromSeconds(60);

    private readonly ChaosLog _log = new() { ReadsAreStale = settings.ReadsAreStale };
    private RetentionJudge? _retention;

    public ChaosReport Report { get; private set; } = null!;

    /// <summary>Where the history of a run with a violation is kept.</summary>
    public string Folder { get; } = Path.Combine(
        Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_CHAOS_DIR") ?? Path.GetTempPath(),
        $"actor-etcd-chaos-{settings.Seed}-{Environment.ProcessId}-{Stopwatch.GetTimestamp()}");

    /// <summary>Called once the cluster has started, before any client.</summary>
    public Func<ChaosCluster, Task>? BeforeLoad { get; init; }

    /// <summary>The oldest revision that an observer outside this run still needs. Compaction stays behind it.</summary>
    public Func<long> KeepsHistoryFrom { get; init; } = static () => long.MaxValue;

    /// <summary>Called once the cluster serves.</summary>
    public Action<ChaosCluster>? AtStart { get; init; }

    /// <summary>Called when the faults are over and nothing is healed yet.</summary>
    public Func<ChaosCluster, Task>? BeforeHealing { get; init; }

    /// <summary>Starts just before the light client, and runs beside it.</summary>
    public Func<ChaosCluster, Task>? BeforeLightClient { get; init; }

    /// <summary>Called when the load has stopped and the healed cluster has converged. It is still running.</summary>
    public Func<ChaosCluster, Task>? AtRest { get; init; }

    /// <summary>A further workload, which runs for as long as the faults.</summary>
    public Func<ChaosCluster, ChaosLog, CancellationToken, Task>? BesideFaults { get; init; }

    /// <summary>Gets the history if it has passed the checks. The cluster still runs, and may be written to.</summary>
    public Func<ChaosCluster, HistoryEvent[], Task>? AfterChecks { get; init; }

    public async Task<ChaosReport> RunAsync()
    {
        Report = new ChaosReport(settings, _log);
        await using ChaosCluster cluster = await ChaosCluster.StartAsync(settings);
        await (BeforeLoad?.Invoke(cluster) ?? Task.CompletedTask);
        _retention = settings.Machine?.ShortRetention is { } kept ? new RetentionJudge(cluster, _log, kept) : null;
        HistoryWatch[] watches =
        [
            .. Enumerable.Range(0, Watches).Select(n => new HistoryWatch(cluster.Members, n, _log, null, _retention)),
            .. Prefixes.Select((prefix, n) => new HistoryWatch(cluster.Members, n, _log, prefix, _retention)),
            .. _retention?.StartRecorders() ?? [],
        ];
        try
        {
            await DriveAsync(cluster, watches);
            await ComeToRestAsync(cluster, watches);
            await (_retention?.CheckAtRestAsync() ?? Task.CompletedTask);
            await (AtRest?.Invoke(cluster) ?? Task.CompletedTask);
        }
        catch (Exception failure) when (failure is TimeoutException or ServerExitedException or InvalidOperationException)
        {
            Report.Violations.Add($"did not come to rest: {failure.Message.Split('\n')[0]}");
        }
        finally
        {
            foreach (HistoryWatch watch in watches)
            {
                await watch.DisposeAsync();
            }
        }

        Check(watches);
        Report.Resumptions = watches.Sum(watch => watch.Resumptions);
        if (Report.Violations.Count == 0 && AfterChecks is not null
            && await Record.ExceptionAsync(() => AfterChecks(cluster, watches[0].Events)) is { } wrong)
        {
            Report.Violations.Add(wrong.ToString());
        }

        if (Report.Violations.Count > 0)
        {
            Report.Keep(Folder, [.. watches.Select(watch => watch.Events)], cluster.Logs);
        }

        return Report;
    }

    private async Task DriveAsync(ChaosCluster cluster, HistoryWatch[] watches)
    {
        Bursts? bursts = settings.HasBursts ? new Bursts(cluster, _log, settings) : null;
        await (bursts is null ? Task.CompletedTask : BulkKeys.WriteAsync(cluster, _log));

        // With a short retention no client compacts, so that every compaction must obey the retention.
        long OldestNeeded() => _retention is null
            ? Math.Min(KeepsHistoryFrom(), watches.Min(watch => watch.NextRevision))
            : 0;
        await using var leases = new LeaseHolders(cluster.Members, _log, settings.Seed);
        await using (var locks = new LockHolders(cluster.Members, _log, settings.Seed))
        await using (var sessions = new SessionHolders(cluster.Members, cluster.ClientTls?.ForOwnClient, _log, settings.Seed))
        await using (var load = new ChaosLoad(cluster.Members, _log, OldestNeeded, settings.Seed))
        {
            await load.GoesOnForAsync(50);
            AtStart?.Invoke(cluster);
            using var over = new CancellationTokenSource(settings.Length);
            await Task.WhenAll(
                new Nemesis(cluster, _log, settings).RunAsync(over.Token),
                bursts?.BesideFaultsAsync(over.Token) ?? Task.CompletedTask,
                _retention?.ObserveAsync(over.Token) ?? Task.CompletedTask,
                BesideFaults?.Invoke(cluster, _log, over.Token) ?? Task.CompletedTask);
            await Pauses.OrStopAsync(settings.Length, over.Token);
            await (BeforeHealing?.Invoke(cluster) ?? Task.CompletedTask);
            cluster.HealAll();
            await cluster.StartAllAsync();
            _log.Fault("healed");
            await sessions.UntilHeldAgainAsync();
            await load.GoesOnForAsync(50);
        }

        await leases.StopAsync();
        if (bursts is not null)
        {
            // The leases run out meanwhile.
            Task beside = BeforeLightClient?.Invoke(cluster) ?? Task.CompletedTask;
            await Task.WhenAll(beside, bursts.BesideLightClientAsync());
            Report.LightWait = bursts.LongestWait;
        }

        await leases.AllLeasesEndAsync();
    }

    private async Task ComeToRestAsync(ChaosCluster cluster, HistoryWatch[] watches)
    {
        await using var client = new ChaosClient(cluster.Members, _log);
        await HashesBecomeEqualAsync(cluster);
        Read last = await Poll.UntilAsync("a last read", DrainWithin, () => client.ReadAsync(0, "own/0/0", linearizable: true));
        if (Array.Find(watches, watch => watch.NextRevision > last.HeaderRevision + 1) is { } ahead)
        {
            Report.Violations.Add($"a watch received revision {ahead.NextRevision - 1}, and the store is at {last.HeaderRevision}");
            return;
        }

        long GoalOf(HistoryWatch watch) => watch.Prefix == null
            ? last.HeaderRevision
            : watches[0].Events.LastOrDefault(change => change.Key.StartsWith(watch.Prefix, StringComparison.Ordinal))?.Revision ?? 0;
        await Poll.UntilAsync($"all watches to deliver revision {last.HeaderRevision}", DrainWithin, () =>
            watches.All(watch => watch.NextRevision > GoalOf(watch))
                ? Task.FromResult(true)
                : throw new InvalidOperationException(string.Join(", ", watches.Select(watch => watch.NextRevision))));
    }

    /// <summary>All members have one revision; then they have one hash.</summary>
    private async Task HashesBecomeEqualAsync(ChaosCluster cluster)
    {
        HashKVResponse[] hashes = await Poll.UntilAsync("all members to reach one revision", DrainWithin, async () =>
        {
            HashKVResponse[] found = await Task.WhenAll(cluster.Members.Select(async member =>
            {
                await using EtcdChannel channel = await member.ConnectAsync();
                return await channel.UnaryAsync(EtcdMethods.HashKV, new HashKVRequest(), TimeSpan.FromSeconds(5));
            }));
            return found.All(hash => hash.Header.Revision == found[0].Header.Revision && hash.CompactRevision == found[0].CompactRevision)
                ? found
                : null;
        });
        if (hashes.Any(hash => hash.Hash != hashes[0].Hash))
        {
            Report.Violations.Add($"hashes differ: {string.Join(", ", hashes.Select(hash => $"{hash.Hash} at {hash.Header.Revision}"))}");
        }
    }

    private void Check(HistoryWatch[] watches)
    {
        Report.Violations.AddRange(_log.Violations);
        HistoryEvent[] longest = watches.Select(watch => watch.Events).MaxBy(history => history.Length)!;
        Report.Events = longest.Length;
        Report.Violations.AddRange(ChaosChecks.Run(longest, _log));
        foreach (HistoryWatch watch in watches)
        {
            Report.Violations.AddRange(ChaosChecks.Compare(longest, watch.Events, watch.Prefix));
        }

        var models = new ModelChecks(_log, Folder, SearchWithin);
        Report.Violations.AddRange(models.Run());
        Report.Histories = models.Histories;
        Report.HistoryCalls = models.Calls;
        Report.Undecided = models.Undecided;
    }
}
