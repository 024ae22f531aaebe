using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>Each fault causes what <see cref="DocumentedFailure.All"/> says, and nothing that a store cannot.</summary>
[Trait("Category", "Extended")]
public sealed class CausedFailuresSpec
{
    [Fact]
    public async Task Fault_causes_each_error_that_is_listed_for_it()
    {
        var probe = new Probe();
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            Clients = 1,
            ConfigureHost = (host, instance) => _ = instance.IsClientOnly ? probe.AddTo(host.Services.AddEtcd()) : null,
        });
        var (store, client) = (cluster.Members[0].Etcd, cluster.Clients[0]);

        foreach (var fault in new EtcdFaultSchedule().Faults.Where(static one => DocumentedFailure.ErrorsOf(one).Any()))
        {
            await cluster.WaitUntilAsync("the probe's term", async () => await store.LeaderAsync("probe") is not null);
            probe.Errors.Clear();
            await RunAsync(cluster, fault, [client], () => fault == EtcdFault.Pause
                ? cluster.WaitUntilAsync("the expiry", async () => await store.LeaderAsync("probe") is null)
                : ErrorsAsync());
            await ErrorsAsync();

            Task ErrorsAsync() => cluster.WaitUntilAsync($"the errors of {fault}", () =>
                Task.FromResult(DocumentedFailure.ErrorsOf(fault).All(probe.Errors.ContainsKey)));
        }
    }

    [Theory]
    [InlineData(typeof(StuckPager), EtcdFault.Compact, "failed request")]
    [InlineData(typeof(EarlyDeletion), EtcdFault.FailSnapshots, "failed snapshot")]
    [InlineData(typeof(ForgottenOrders), EtcdFault.RecoverFromSnapshots, "failed persist")]
    public async Task Fault_shows_the_bug_and_spares_its_right_twin(Type kind, EtcdFault fault, string setback)
    {
        var (wrong, right) = (Create(), Create());
        wrong.IsWrong = true;
        await using var cluster = await PlantedApplication.StartAsync(seed: 1, members: 1, clients: 0, wrong, right);
        await cluster.WaitUntilAsync("some work", async () =>
            (await cluster.Members[0].Etcd.StatusAsync()).Revision > 40);
        await right.CheckAsync(cluster);
        await wrong.CheckAsync(cluster);

        var report = await cluster.RunFaultsAsync(new() { Rounds = 1, Faults = [fault] });

        Assert.Contains(setback, report[0], StringComparison.Ordinal);
        await cluster.WaitUntilAsync(
            "the bug", async () => await Record.ExceptionAsync(() => wrong.CheckAsync(cluster)) is not null);
        await right.CheckAsync(cluster);

        PlantedApplication Create() => (PlantedApplication)Activator.CreateInstance(kind)!;
    }

    [Fact]
    public async Task Failed_write_is_applied_only_if_its_error_says_so_and_never_after_the_next_write()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 1);
        var etcd = cluster.Members[0].Etcd;
        List<string> applied = [], doubtful = [];

        await RunAsync(cluster, EtcdFault.FailRequests, [], async () =>
        {
            foreach (var key in Enumerable.Range(100, 100).Select(static number => $"k/{number}"))
            {
                var failure = (EtcdException?)await Record.ExceptionAsync(() => etcd.PutAsync(key, "1"));
                (failure is null ? applied : failure.MayHaveBeenApplied ? doubtful : []).Add(key);
            }
        });

        var stored = (await etcd.GetPrefixAsync("k/")).OrderBy(static entry => entry.ModRevision)
            .Select(static entry => entry.Key.ToString()).ToList();
        Assert.Equal(applied, stored.Except(doubtful));
        Assert.Equal(stored.Order(StringComparer.Ordinal), stored);
        Assert.InRange(doubtful.Count(stored.Contains), 1, doubtful.Count - 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Compaction_follows_the_members_settings_and_leaves_the_history_to_the_test(bool compacts)
    {
        await using var cluster = await EtcdCluster.StartAsync(
            members: 1,
            configure: akka => akka.WithEtcd(etcd => (etcd.DataDirectory, etcd.CompactNearQuota) = ("data", compacts)));
        var etcd = cluster.Members[0].Etcd;
        var old = await etcd.PutAsync("k", "old");
        await etcd.PutAsync("k", "new");
        Exception? failure = null;

        await RunAsync(cluster, EtcdFault.Compact, [], async () =>
            failure = await Record.ExceptionAsync(() => etcd.RangeAsync("k", revision: old)));

        Assert.Equal(compacts ? EtcdError.Compacted : null, ((EtcdException?)failure)?.Error);
        Assert.Equal("old", Assert.Single(await etcd.RangeAsync("k", revision: old)));
    }

    [Theory]
    [InlineData("crashes")]
    [InlineData("restarts")]
    [InlineData("waits")]
    public async Task Application_whose_node_fails_passes_and_is_replaced_unless_it_restarts_the_node(string reaction)
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            ConfigureHost = (host, _) => host.Services.AddEtcd().AddHostedService(
                root => new NodeKeeper(root.GetRequiredService<IEtcd>(), reaction)),
        });
        var member = cluster.Members[0];
        var (system, node) = (member.System, member.Etcd.Node);

        await RunAsync(cluster, EtcdFault.FailNode, [], () => Poll.UntilAsync(
            "the reaction", EtcdCluster.OperationTimeout, () => Task.FromResult(reaction switch
            {
                "crashes" => member.Exits.Count == 1,
                "restarts" => member.Etcd.Node is { IsCompletedSuccessfully: true } next && next != node,
                _ => member.Etcd.Node.Exception?.InnerException is NodeFailedException,
            })));

        Assert.Equal(reaction == "restarts", member.System == system);
    }

    [Fact]
    public async Task Waiter_for_a_lock_outlasts_a_failed_watch()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 1);
        var etcd = cluster.Members[0].Etcd;
        var held = await etcd.LockAsync("ledger", TimeSpan.FromHours(1));

        await RunAsync(cluster, EtcdFault.FailWatches, [], async () =>
        {
            var waiter = etcd.LockAsync("ledger", TimeSpan.FromHours(1));
            await cluster.WaitUntilAsync("the waiter's watch", async () =>
            {
                await etcd.PutAsync(held.Key, "touched", (await etcd.GetAsync(held.Key))!.Lease);
                return waiter.IsCompleted
                    || cluster.Members[0].Faults.TakeSetbacks().GetValueOrDefault(StoreSetback.CancelledWatch) > 1;
            });
            await held.DisposeAsync();
            Assert.True((await waiter).IsHeld);
        });
    }

    private static async Task RunAsync(EtcdCluster cluster, EtcdFault fault, EtcdMember[] victims, Func<Task> during)
        => await cluster.RunFaultsAsync(new()
        {
            Rounds = 1,
            Faults = [fault],
            Victims = _ => Task.FromResult(victims),
            DuringFault = _ => during(),
        });

    private sealed class NodeKeeper(IEtcd etcd, string reaction) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var reason = await etcd.WaitForNodeFailureAsync(stoppingToken);
            await (reaction switch
            {
                "crashes" => throw new InvalidOperationException(reason),
                "restarts" => etcd.RestartAsync(stoppingToken),
                _ => Task.CompletedTask,
            });
        }
    }

    /// <summary>Keeps using a term, a lease and a watch, and records every error.</summary>
    private sealed class Probe
    {
        private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(5);

        public ConcurrentDictionary<EtcdError, bool> Errors { get; } = [];

        public IServiceCollection AddTo(IServiceCollection services)
            => services.AddHostedService(root => new Service(this, root.GetRequiredService<IEtcd>()));

        // Without a token, so that it sees the store stop.
        private async Task RepeatAsync(Func<Task> step)
        {
            while (await TryAsync(step) != EtcdError.Stopped)
            {
                await Task.Delay(20);
            }
        }

        private async Task<EtcdError> TryAsync(Func<Task> step)
        {
            var error = (await Record.ExceptionAsync(step) as EtcdException)?.Error ?? EtcdError.None;
            Errors[error] = true;
            return error;
        }

        private async Task LeadAsync(IEtcd etcd)
        {
            await using var term = await etcd.CampaignAsync("probe", "first", TimeToLive);
            var lease = (await etcd.GetAsync(term.Key))?.Lease ?? default;
            while (await TryAsync(() => term.ProclaimAsync("next")) != EtcdError.NotLeader)
            {
                await TryAsync(() => etcd.PutAsync("k", "v"));
                await Task.Delay(20);
            }

            await etcd.PutAsync("leased", "v", lease);
        }

        private sealed class Service(Probe probe, IEtcd etcd) : BackgroundService
        {
            protected override Task ExecuteAsync(CancellationToken stoppingToken)
            {
                _ = probe.RepeatAsync(() => probe.LeadAsync(etcd));
                _ = probe.RepeatAsync(async () => await etcd.WatchAsync("k").CountAsync());
                return Task.CompletedTask;
            }
        }
    }
}
