using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting.Formation;

/// <summary>Real actor systems with seed nodes. Instances are numbers, and the members come first.</summary>
[Trait("Category", "Extended")]
public sealed class FormationSpec
{
    private const string Entries = "/akka/leases/test-akka-sbr/instances/";
    private const string Patient = "akka.cluster.split-brain-resolver.stable-after = 10m";

    private readonly int[] _ports = [.. Enumerable.Range(0, 4).Select(static _ => FreePorts.Next())];

    /// <summary>The last seed node never runs, so Akka alone would let all three wait for it, and then form.</summary>
    [Fact]
    public async Task Instances_that_each_list_themselves_first_form_one_cluster()
    {
        await using var cluster = await StartAsync(members: 3, clients: 0, static self => [self, 0, 1, 2, 3], Patient);

        await UntilUpAsync(cluster.Instances);

        Assert.Single(cluster.Instances.Select(OldestAt).Distinct());
    }

    /// <summary>Too few members keep the client from being up, and it is no seed node that Akka would ask.</summary>
    [Fact]
    public async Task First_seed_node_that_restarts_joins_an_instance_that_is_not_up_yet()
    {
        const string Settings = $"{Patient}\nakka.cluster.min-nr-of-members = 3";
        await using var cluster = await StartAsync(members: 1, clients: 1, static _ => [0], Settings);
        var (first, other) = (cluster.Members[0], cluster.Clients[0]);
        await UntilBothKnowEachOtherAsync();

        await first.KillAsync();
        await first.StartAsync();

        await UntilBothKnowEachOtherAsync();

        Task UntilBothKnowEachOtherAsync() => Poll.UntilAsync(
            "one cluster", EtcdCluster.OperationTimeout, () => Task.FromResult(Has(first, other) && Has(other, first)));

        static bool Has(EtcdMember instance, EtcdMember member) => AkkaCluster.Get(instance.System).State.Members
            .Any(one => one.UniqueAddress == AkkaCluster.Get(member.System).SelfUniqueAddress);
    }

    [LongFact]
    public async Task Instances_that_were_paused_while_the_first_seed_node_formed_anew_exit_and_join_it()
    {
        const string Times = "akka.cluster.split-brain-resolver.stable-after = 5s";
        await using var cluster = await StartAsync(members: 1, clients: 2, static _ => [0, 1, 2], Times);
        await cluster.WaitForAkkaClusterAsync();
        var first = cluster.Members[0];

        cluster.Clients.ToList().ForEach(static client => client.Pause());
        await first.RestartAsync();
        await UntilUpAsync([first]);
        var formed = OldestAt(first);
        cluster.Heal();

        await cluster.WaitForAkkaClusterAsync();
        Assert.Equal(formed, OldestAt(first));
    }

    /// <summary>The member is a cluster of its own. A silent instance would count as gone after 15 s.</summary>
    [LongFact]
    public async Task First_seed_node_that_reaches_only_the_store_waits_for_the_cluster_that_responds_there()
    {
        const string Times = "akka.cluster.split-brain-resolver.stable-after = 5s";
        await using var cluster = await StartAsync(members: 1, clients: 2, static self => [self == 0 ? 0 : 1], Times);
        var (store, first, other) = (cluster.Members[0], cluster.Clients[0], cluster.Clients[1]);
        await UntilEntriesAreUpAsync(store, 3);
        await first.StopAsync();

        cluster.Cut(first, other);
        await first.RestartAsync();
        var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        AkkaCluster.Get(first.System).RegisterOnMemberUp(up.SetResult);

        await Assert.ThrowsAsync<TimeoutException>(() => up.Task.WaitAsync(TimeSpan.FromSeconds(25)));
        cluster.Heal();
        await up.Task.WaitAsync(EtcdCluster.OperationTimeout);
        Assert.Equal(AkkaCluster.Get(other.System).SelfUniqueAddress, OldestAt(first));
    }

    [Fact]
    public async Task Clusters_without_a_common_seed_node_share_the_store_and_leave_no_entry()
    {
        await using var cluster = await StartAsync(members: 1, clients: 1, static self => [self], Patient);
        await UntilEntriesAreUpAsync(cluster.Members[0], 2);
        Assert.NotEqual(OldestAt(cluster.Members[0]), OldestAt(cluster.Clients[0]));

        await cluster.Clients[0].StopAsync();

        await UntilEntriesAreUpAsync(cluster.Members[0], 1);
    }

    [LongFact]
    public async Task Application_whose_store_is_full_still_forms_its_cluster()
    {
        await using var cluster = await StartAsync(
            members: 1, clients: 0, static _ => [0], $"{Patient}\nakka.etcd.quota-bytes = 1MiB");
        var only = cluster.Members[0];
        await cluster.WaitUntilAsync("a full store", async () =>
            await Record.ExceptionAsync(() => only.Etcd.PutAsync($"fill/{Guid.NewGuid()}", new byte[100_000]))
                is EtcdException { Error: EtcdError.NoSpace });

        await only.KillAsync();
        await only.StartAsync();

        await UntilUpAsync([only]);
        await Assert.ThrowsAsync<EtcdException>(() => only.Etcd.PutAsync("a", "1"));
    }

    private static bool IsUp(EtcdMember instance)
        => AkkaCluster.Get(instance.System).SelfMember.Status == MemberStatus.Up;

    private static UniqueAddress OldestAt(EtcdMember instance) => AkkaCluster.Get(instance.System).State.Members
        .Where(static member => member.Status == MemberStatus.Up).Min(Akka.Cluster.Member.AgeOrdering)!.UniqueAddress;

    private static Task UntilUpAsync(IReadOnlyList<EtcdMember> instances)
        => Poll.UntilAsync("all to be up", EtcdCluster.OperationTimeout, () => Task.FromResult(instances.All(IsUp)));

    private static Task UntilEntriesAreUpAsync(EtcdMember reader, int count)
        => Poll.UntilAsync($"{count} entries", EtcdCluster.OperationTimeout, async () =>
            await reader.Etcd.GetPrefixAsync(Entries) is var all && all.Length == count
            && all.All(static entry => entry.ToString().Contains("stage Up", StringComparison.Ordinal)));

    private Task<EtcdCluster> StartAsync(int members, int clients, Func<int, int[]> seedsOf, string hocon)
        => EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = members,
            Clients = clients,
            IncludeRemoting = true,
            ConfigureAkka = (akka, instance) =>
            {
                var self = instance.Name[^1] - '1' + (instance.IsClientOnly ? members : 0);
                var seeds = seedsOf(self).Distinct().Select(seed => $"akka.tcp://test@127.0.0.1:{_ports[seed]}");
                akka.WithRemoting("127.0.0.1", _ports[self])
                    .WithClustering(new ClusterOptions { SeedNodes = [.. seeds] })
                    .WithEtcdClustering(static options => options.Discovery.RegisterSelf = false)
                    .AddHocon(hocon, HoconAddMode.Prepend);
            },
        });
}
