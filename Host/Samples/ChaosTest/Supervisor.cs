using System.Diagnostics;
using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Samples.BoxOffice;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Xunit;

namespace ActorEtcd.Samples.ChaosTest;

/// <summary>
/// Waits for the application. Meanwhile it checks that no show and no singleton runs twice, and restarts downed instances as
/// an orchestrator would: on a busy machine the failure detector may down a healthy one.
/// </summary>
internal sealed class Supervisor(EtcdCluster cluster)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    /// <summary>The instances that the current fault has hit; they are left alone.</summary>
    private EtcdMember[] _victims = [];

    private Task _checkingShows = Task.CompletedTask;

    public bool HasSeenShows { get; private set; }

    private IEnumerable<EtcdMember> Others => cluster.Instances.Except(_victims);

    /// <summary>Waits until the other instances have taken over the singleton and all shows.</summary>
    public async Task FailOverAsync(params EtcdMember[] victims)
    {
        _victims = victims;

        // If the failure detector has downed the others too, they form a new Akka cluster only together with the victims.
        await NextReportAsync(giveUp: () => !Others.Any(static instance => CountUp(instance) > 0));
    }

    /// <summary>The same, and none of the other instances may need a restart for it.</summary>
    public async Task FailOverUnaidedAsync(EtcdMember[] victims)
    {
        var exits = cluster.Instances.Except(victims).Select(static instance => (instance.Name, instance.Exits.Count));
        var before = exits.ToList();
        await FailOverAsync(victims);
        Assert.All(Others, static instance => Assert.NotEqual(0, CountUp(instance)));
        Assert.Equal(before, exits);
    }

    /// <summary>Ends the fault, and waits until the victims are back in the Akka cluster and in the store.</summary>
    public async Task HealAsync()
    {
        _victims = [];
        cluster.Heal();
        await UntilAsync("all instances to be up", AreAllUp);
        await UntilAsync("all instances to read", async () => (await Task.WhenAll(cluster.Instances.Select(ReadReportAsync))).All(static report => report is not null));
    }

    /// <summary>
    /// Compares identities, because a killed instance is listed as up for some seconds. Its successor would otherwise
    /// meet the next fault while it joins, and never be up if that fault hits the only instance that knows it.
    /// </summary>
    public bool AreAllUp()
    {
        var running = cluster.Instances.Where(static instance => instance.IsRunning)
            .Select(static instance => Cluster.Get(instance.System).SelfUniqueAddress).ToHashSet();
        return running.Count == cluster.Instances.Count && cluster.Instances.Select(UpAt).All(running.SetEquals);
    }

    /// <summary>Waits for a report that was begun after this call, which takes a singleton and a response from every show.</summary>
    public async Task<Report> NextReportAsync() => Parse((await NextReportAsync(giveUp: static () => false))!);

    /// <summary>All reports in the order in which they were stored, up to the first that equals the given one.</summary>
    public async Task<List<Report>> ReportsUntilAsync(Report last)
    {
        List<Report> reports = [];
        await UntilAsync("the history of the reports", async () =>
        {
            using var deadline = new CancellationTokenSource(AttemptTimeout);
            List<Report> read = [];
            await foreach (var change in cluster.Members[0].Etcd.WatchAsync(Reporter.Key, new EtcdWatchOptions { FromRevision = 1 }, deadline.Token))
            {
                read.Add(Parse(change.Entry));
                if (read[^1] == last)
                {
                    reports = read;
                    return true;
                }
            }

            return false;
        });
        return reports;
    }

    public Task UntilAsync(string what, Func<bool> condition) => UntilAsync(what, () => Task.FromResult(condition()));

    public async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var waited = Stopwatch.StartNew();
        Exception? failure = null;
        while (waited.Elapsed < Timeout)
        {
            AssertAtMostOneLeaseHolder();
            if (_checkingShows.IsCompleted)
            {
                await _checkingShows;
                _checkingShows = AssertNoShowRunsTwiceAsync();
            }

            foreach (var instance in Others)
            {
                await instance.StartAsync();
            }

            try
            {
                if (await condition().WaitAsync(AttemptTimeout))
                {
                    return;
                }
            }
            catch (Exception unavailable)
            {
                failure = unavailable;
            }

            await Task.Delay(Pause);
        }

        var views = cluster.Instances.Select(ViewOf);
        throw new TimeoutException($"waited {Timeout} for {what}\n{string.Join('\n', views)}", failure);
    }

    private static Report Parse(EtcdEntry entry) => JsonSerializer.Deserialize<Report>(entry.ToString())!;

    private static Task<EtcdEntry?> ReadReportAsync(EtcdMember instance) => instance.Etcd.GetAsync(Reporter.Key);

    private static int CountUp(EtcdMember instance) => UpAt(instance).Count();

    private static IEnumerable<UniqueAddress> UpAt(EtcdMember instance)
        => instance.IsRunning && Cluster.Get(instance.System).State is var state
            ? state.Members.Except(state.Unreachable)
                .Where(static member => member.Status == MemberStatus.Up).Select(static member => member.UniqueAddress)
            : [];

    private static string ViewOf(EtcdMember instance)
    {
        if (!instance.IsRunning)
        {
            return $"{instance} is not running";
        }

        var akka = Cluster.Get(instance.System);
        var state = akka.State;
        var members = state.Members.Select(member =>
            $"{member.Address.Port} {member.Status}{(state.Unreachable.Contains(member) ? " (unreachable)" : "")}");
        return $"{instance} at port {akka.SelfAddress.Port} sees [{string.Join(", ", members)}]";
    }

    private async Task<EtcdEntry?> NextReportAsync(Func<bool> giveUp)
    {
        EtcdEntry? report = null;
        long? before = null;
        await UntilAsync("a new report", async () =>
        {
            if (giveUp())
            {
                return true;
            }

            // The next report may have been begun already.
            var read = await ReadReportAsync(Others.First());
            before ??= read?.Version ?? 0;
            return read?.Version >= before + 2 && (report = read) is not null;
        });
        return report;
    }

    private static async Task<IEnumerable<(string Show, string Instance)>> ShowsAtAsync(EtcdMember instance)
    {
        try
        {
            var state = await ActorRegistry.For(instance.System).Get<Show>()
                .Ask<CurrentShardRegionState>(GetShardRegionState.Instance, 10 * Pause);
            return state.Shards.SelectMany(static shard => shard.EntityIds, (_, show) => (show, instance.Name));
        }
        catch (Exception)
        {
            // The instance is down, paused or starting.
            return [];
        }
    }

    // A show that only moves is not seen at both instances in both passes.
    private async Task AssertNoShowRunsTwiceAsync()
    {
        var running = (await PassAsync()).Intersect(await PassAsync()).ToList();
        HasSeenShows |= running.Count > 0;
        Assert.All(running.GroupBy(static found => found.Show), static copies => Assert.Single(copies));

        async Task<IEnumerable<(string Show, string Instance)>> PassAsync()
            => (await Task.WhenAll(cluster.Instances.Select(ShowsAtAsync))).SelectMany(static shows => shows);
    }

    // A token that is seen in both passes was held at the moment between them, however long this thread is paused.
    private void AssertAtMostOneLeaseHolder()
    {
        EtcdLease[] leases = [.. cluster.Instances.Where(static instance => CountUp(instance) > 0).Select(static instance => Reporter.LeaseOf(instance.System))];
        var first = Array.ConvertAll(leases, static lease => lease.FencingRevision);
        var held = leases.Where((lease, index) => first[index] is { } token && lease.FencingRevision == token).ToArray();
        Assert.True(held.Length <= 1, $"two reporters: {string.Join(", ", held.Select(static lease => lease.Settings.OwnerName))}");
    }
}
