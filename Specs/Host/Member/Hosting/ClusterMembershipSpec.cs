using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>With <c>WithEtcdClustering</c>, an instance's place in the Akka cluster follows its store.</summary>
[Trait("Category", "Extended")]
public sealed class ClusterMembershipSpec
{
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
        var record = loser.Etcd.Downed!.OwnKey;

        await Poll.UntilAsync("the record", EtcdCluster.OperationTimeout, async () =>
            await winner.Etcd.PutAsync(record, "") > 0);

        var outcome = await Poll.UntilAsync<object>(
            "a decision", EtcdCluster.OperationTimeout, async () => await LeaseOf(loser, "free").Acquire());
        Assert.False((bool)outcome);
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
