using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting.Downing;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>With <c>WithEtcdClustering</c>, an instance's place in the Akka cluster follows its store.</summary>
[Trait("Category", "Extended")]
public sealed class ClusterMembershipSpec
{
    private const string ResolverLease = "test-akka-sbr";

    // In order, so that the first member is Akka's leader whenever it is up.
    private readonly int[] _ports = [.. Enumerable.Range(0, 3).Select(static _ => FreePorts.Next()).Order()];

    [Fact]
    public async Task Instance_joins_once_its_store_serves_and_leaves_when_its_node_fails()
    {
        await using var cluster = await StartAsync(includesRemoting: false, "stable-after = 10m");
        var last = cluster.Members[2];

        Application.Break(last.System);
        await UntilAsync("the exit", () => !last.IsRunning);
        Assert.IsType<NodeFailedException>(Assert.Single(last.Exits).Exception);

        cluster.Partition(last);
        await last.StartAsync();
        var joined = new TaskCompletionSource();
        AkkaCluster.Get(last.System).RegisterOnMemberUp(joined.SetResult);
        Assert.Empty(AkkaCluster.Get(last.System).Settings.SeedNodes);
        await Assert.ThrowsAsync<TimeoutException>(() => joined.Task.WaitAsync(TimeSpan.FromSeconds(3)));
        cluster.Heal();
        await joined.Task.WaitAsync(EtcdCluster.OperationTimeout);
    }

    [Fact]
    public async Task Instance_that_the_winner_has_downed_gets_no_lease_although_it_is_free()
    {
        await using var cluster = await StartAsync(
            includesRemoting: false, "stable-after = 10m", "akka.cluster.run-coordinated-shutdown-when-down = off");
        var (winner, loser) = (cluster.Members[0], cluster.Members[2]);
        var lease = LeaseOf(winner, ResolverLease);
        await Poll.UntilAsync("the lease", EtcdCluster.OperationTimeout, () => lease.Acquire());

        AkkaCluster.Get(winner.System).Down(AkkaCluster.Get(loser.System).SelfAddress);

        await Poll.UntilAsync("the record", EtcdCluster.OperationTimeout, () => winner.Etcd.GetAsync(loser.Etcd.Downed!.OwnKey));
        Assert.False(await lease.Release());
        var outcome = await Poll.UntilAsync<object>(
            "a decision", EtcdCluster.OperationTimeout, async () => await LeaseOf(loser, "free").Acquire());
        Assert.False((bool)outcome);
    }

    [Fact]
    public async Task Resolver_keeps_its_lease_longer_after_downing_an_instance_that_ignores_the_records()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 1, configure: akka => akka
            .WithRemoting("127.0.0.1", _ports[0])
            .WithClustering()
            .WithEtcdClustering(static options =>
                (options.Lease.HeartbeatTimeout, options.Discovery.RegisterSelf) = (TimeSpan.FromHours(1), false)));
        var (instance, time) = (cluster.Members[0], new FakeTimeProvider());
        var downed = new DownedInstances(instance.System, time);
        var lease = (EtcdLease)LeaseOf(instance, ResolverLease);
        var reader = AkkaCluster.Get(instance.System).SelfUniqueAddress;
        await Poll.UntilAsync("the lease", EtcdCluster.OperationTimeout, () => lease.Acquire());
        await Poll.UntilAsync(
            "the registration", EtcdCluster.OperationTimeout, () => instance.Etcd.GetAsync(downed.OwnReaderKey));

        await downed.RecordAsync(new UniqueAddress(reader.Address, reader.Uid ^ 1));
        time.Advance(TimeSpan.FromSeconds(39));
        Assert.True(downed.StillNeeds(lease));
        Assert.False(downed.StillNeeds((EtcdLease)LeaseOf(instance, "singleton")));

        await downed.RecordAsync(reader);
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.False(downed.StillNeeds(lease));
    }

    [Fact]
    public async Task Start_up_code_before_the_call_can_wait_until_the_instance_is_up()
    {
        var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await EtcdCluster.StartAsync(members: 1, configure: akka => akka
            .WithRemoting("127.0.0.1", _ports[0])
            .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://test@127.0.0.1:{_ports[0]}"] })
            .WithActors(async (system, _) =>
            {
                AkkaCluster.Get(system).RegisterOnMemberUp(up.SetResult);
                await up.Task;
            })
            .WithEtcdClustering(static options => options.Discovery.RegisterSelf = false));

        Assert.True(up.Task.IsCompleted);
    }

    [Theory]
    [InlineData(false)]
    [LongInlineData(true)]
    public async Task First_seed_node_that_restarts_forms_a_cluster_only_if_no_other_instance_is_up(bool allCrash)
    {
        await using var cluster = await StartAsync(includesRemoting: false, "stable-after = 10m", seedCount: 1);
        var first = cluster.Members[0];
        EtcdMember[] victims = allCrash ? [.. cluster.Members] : [first];

        await Task.WhenAll(victims.Select(static victim => victim.KillAsync()));
        await Task.WhenAll(victims.Select(static victim => victim.StartAsync()));

        await UntilClusterIsAsync(cluster.Members);
    }

    [LongFact]
    public async Task Resolver_without_space_waits_on_the_side_of_the_quorum_and_loses_on_the_other()
    {
        await using var cluster = await StartAsync(includesRemoting: false, "stable-after = 10m", """
            akka.etcd.quota-bytes = 1MiB
            akka.etcd.coordination.lease-operation-timeout = 15s
            """);
        var winner = await cluster.LeaderAsync();
        var loser = cluster.Members.First(member => member != winner);
        await Poll.UntilAsync("a full store", EtcdCluster.OperationTimeout, async () =>
        {
            await Record.ExceptionAsync(() => winner.Etcd.PutAsync($"fill/{Guid.NewGuid()}", new byte[100_000]));
            return loser.Etcd.Health.Reason.StartsWith(EtcdHealth.OutOfSpace, StringComparison.Ordinal);
        });
        await Assert.ThrowsAnyAsync<LeaseException>(() => LeaseOf(winner, "singleton").Acquire());

        var (winning, losing) = (LeaseOf(winner, ResolverLease).Acquire(), LeaseOf(loser, ResolverLease).Acquire());
        cluster.Partition(loser);

        await Assert.ThrowsAnyAsync<LeaseException>(() => losing.WaitAsync(EtcdCluster.OperationTimeout));
        Assert.False(winning.IsCompleted);
        await Poll.UntilAsync("the deletion", EtcdCluster.OperationTimeout, async () =>
            await winner.Etcd.DeleteRangeAsync(EtcdRange.Prefix("fill/")) == 0);
        Assert.True(await winning.WaitAsync(EtcdCluster.OperationTimeout));
    }

    [LongFact]
    public async Task Healthy_instances_survive_one_fault_after_another_while_akkas_leader_changes()
    {
        await using var cluster = await StartAsync(includesRemoting: true, "stable-after = 10s");
        (int Victim, EtcdFault Fault)[] rounds =
            [(0, EtcdFault.Kill), (2, EtcdFault.Kill), (0, EtcdFault.Partition), (1, EtcdFault.Pause)];
        foreach (var (index, fault) in rounds)
        {
            var victim = cluster.Members[index];
            switch (fault)
            {
                case EtcdFault.Kill: await victim.KillAsync(); break;
                case EtcdFault.Pause: victim.Pause(); break;
                default: cluster.Partition(victim); break;
            }

            EtcdMember[] others = [.. cluster.Members.Except([victim])];
            await UntilClusterIsAsync(others);
            if (fault == EtcdFault.Pause)
            {
                // The victim comes back when nothing but its record keeps it from winning too.
                await Poll.UntilAsync("the release", EtcdCluster.OperationTimeout, async () =>
                    await others[0].Etcd.GetAsync($"/akka/leases/{ResolverLease}") is null);
            }

            cluster.Heal();
            await UntilAsync($"the end of {victim}", () => !victim.IsRunning);
            await victim.RestartAsync();
            await UntilClusterIsAsync(cluster.Members);
        }
    }

    private static Akka.Coordination.Lease LeaseOf(EtcdMember instance, string name) => LeaseProvider
        .Get(instance.System)
        .GetLease(name, EtcdLeaseOptions.Path, AkkaCluster.Get(instance.System).SelfAddress.HostPort());

    private static Task UntilAsync(string what, Func<bool> condition)
        => Poll.UntilAsync(what, EtcdCluster.OperationTimeout, () => Task.FromResult(condition()));

    private static Task UntilClusterIsAsync(IReadOnlyList<EtcdMember> all) => UntilAsync(
        $"a cluster of {string.Join(", ", all)}",
        () => all.All(one => one.IsRunning && AkkaCluster.Get(one.System).State.Members is var seen
            && seen.Count == all.Count && seen.All(static member => member.Status == MemberStatus.Up)));

    private async Task<EtcdCluster> StartAsync(
        bool includesRemoting, string resolver, string other = "", int seedCount = 3)
    {
        // Only the specs without real decisions can afford a lease that outlasts any stall.
        var lease = new EtcdLeaseOptions { HeartbeatTimeout = TimeSpan.FromSeconds(includesRemoting ? 10 : 600) };
        string[] seeds = [.. _ports[..seedCount].Select(static port => $"akka.tcp://test@127.0.0.1:{port}")];
        var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            IncludeRemoting = includesRemoting,
            ConfigureAkka = (akka, instance) => akka
                .WithRemoting("127.0.0.1", _ports[instance.Name[^1] - '1'])
                .WithClustering(new ClusterOptions { SeedNodes = seeds })
                .WithEtcdClustering(options => (options.Lease, options.Discovery.RegisterSelf) = (lease, false))
                .AddHocon($"akka.cluster.split-brain-resolver.{resolver}\n{other}", HoconAddMode.Prepend),
        });
        await UntilClusterIsAsync(cluster.Members);
        return cluster;
    }
}
