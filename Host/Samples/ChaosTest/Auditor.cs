using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Samples.BoxOffice;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Xunit;

namespace ActorEtcd.Samples.ChaosTest;

/// <summary>Reads the reports, and keeps checking that no show and no reporter runs twice.</summary>
internal sealed class Auditor : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromMilliseconds(500);

    private readonly EtcdCluster _cluster;
    private readonly Task _checking;
    private volatile bool _isDisposed;
    private bool _hasSeenShows;
    private bool _hasSeenReporter;

    public Auditor(EtcdCluster cluster)
    {
        _cluster = cluster;
        _checking = Task.WhenAll(RepeatAsync(AssertOneLeaseHolderAsync), RepeatAsync(AssertNoShowRunsTwiceAsync));
    }

    /// <summary>Waits until the others have taken over the singleton and all shows, without a restart.</summary>
    public async Task FailOverAsync(params EtcdMember[] victims)
    {
        var exits = _cluster.Instances.Except(victims).Select(static instance => (instance.Name, instance.Exits.Count));
        var before = exits.ToList();
        await NextReportAsync(_cluster.Instances.Except(victims).First());
        Assert.Equal(before, exits);
    }

    /// <summary>Waits for a report that was begun after this call. That takes the singleton and every show.</summary>
    public async Task<Report> NextReportAsync(EtcdMember reader)
    {
        EtcdEntry? report = null;
        long? before = null;
        await _cluster.WaitUntilAsync("a new report", async () =>
        {
            // The next report may have been begun already.
            report = await reader.Etcd.GetAsync(Reporter.Key);
            before ??= report?.Version ?? 0;
            return report?.Version >= before + 2;
        });
        return Parse(report!);
    }

    /// <summary>All reports in their order, up to the first that equals the given one.</summary>
    public async Task<List<Report>> ReportsUntilAsync(Report last)
    {
        using var deadline = new CancellationTokenSource(EtcdCluster.OperationTimeout);
        var history = _cluster.Members[0].Etcd.WatchAsync(Reporter.Key, new() { FromRevision = 1 }, deadline.Token);
        var reports = history.Select(static change => Parse(change.Entry));
        return [.. await reports.TakeWhile(report => report != last).ToListAsync(), last];
    }

    /// <summary>Throws if anything has run twice.</summary>
    public async Task FinishAsync()
    {
        Dispose();
        await _checking;
        Assert.True(_hasSeenShows, "the check for duplicate shows has found shows");
        Assert.True(_hasSeenReporter, "the check for two reporters has found one");
    }

    public void Dispose() => _isDisposed = true;

    private static Report Parse(EtcdEntry entry) => JsonSerializer.Deserialize<Report>(entry.ToString())!;

    private static async Task<IEnumerable<(string Show, string Instance)>> ShowsAtAsync(EtcdMember instance)
    {
        try
        {
            var state = await ActorRegistry.For(instance.System).Get<Show>()
                .Ask<CurrentShardRegionState>(GetShardRegionState.Instance, AskTimeout);
            return state.Shards.SelectMany(static shard => shard.EntityIds, (_, show) => (show, instance.Name));
        }
        catch (Exception)
        {
            // The instance is down, paused or starting.
            return [];
        }
    }

    private static IEnumerable<EtcdLease> LeasesAt(EtcdMember instance)
    {
        try
        {
            return instance.IsRunning ? [Reporter.LeaseOf(instance.System)] : [];
        }
        catch (Exception)
        {
            // The instance is starting, or has just been killed.
            return [];
        }
    }

    private async Task RepeatAsync(Func<Task> check)
    {
        while (!_isDisposed)
        {
            await check();
            await Task.Delay(Pause);
        }
    }

    // A show that only moves is not seen at both instances in both passes.
    private async Task AssertNoShowRunsTwiceAsync()
    {
        var running = (await PassAsync()).Intersect(await PassAsync()).ToList();
        _hasSeenShows |= running.Count > 0;
        Assert.All(running.GroupBy(static found => found.Show), static copies => Assert.Single(copies));

        async Task<IEnumerable<(string Show, string Instance)>> PassAsync()
            => (await Task.WhenAll(_cluster.Instances.Select(ShowsAtAsync))).SelectMany(static shows => shows);
    }

    // A token that is seen in both passes was held at the moment between them, however long this thread is paused.
    private Task AssertOneLeaseHolderAsync()
    {
        EtcdLease[] leases = [.. _cluster.Instances.SelectMany(LeasesAt)];
        var first = Array.ConvertAll(leases, static lease => lease.FencingRevision);
        var owners = leases.Where((lease, index) => first[index] is { } token && lease.FencingRevision == token)
            .Select(static lease => lease.Settings.OwnerName).ToList();
        _hasSeenReporter |= owners.Count > 0;
        Assert.True(owners.Count <= 1, $"two reporters: {string.Join(", ", owners)}");
        return Task.CompletedTask;
    }
}
