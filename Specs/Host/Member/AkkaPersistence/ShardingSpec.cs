using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>Cluster Sharding on three embedded nodes, with its coordinator, remembered entities and their events in the plug-in.</summary>
[Trait("Category", "Extended")]
public sealed class ShardingSpec
{
    // The spec downs the node itself, so that a pause of the machine cannot down another.
    private const string Hocon = """
        akka.cluster {
          downing-provider-class = ""
          gossip-interval = 200ms
          leader-actions-interval = 200ms
          failure-detector { heartbeat-interval = 200ms, acceptable-heartbeat-pause = 1s }
          sharding {
            state-store-mode = persistence
            remember-entities = on
            remember-entities-store = eventsourced
            retry-interval = 200ms
            rebalance-interval = 1h
            updating-state-timeout = 1m
            waiting-for-state-timeout = 1m
          }
        }
        """;

    private static readonly string[] Entities = ["ann", "ben", "cid", "dan", "eve"];

    private readonly ConcurrentDictionary<string, string> _recovered = new();

    [Fact]
    public async Task Remembered_entities_restart_with_their_events_when_their_node_is_lost()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 3, seed: 3, configure: Configure);
        var (lost, survivor) = (cluster.Members[0], cluster.Members[1]);
        var address = AkkaCluster.Get(lost.System).SelfAddress;

        // While it is alone, the first node gets the coordinator and all shards.
        await AkkaCluster.Get(lost.System).JoinAsync(address).WaitAsync(PluginFixture.WaitTimeout);
        await Task.WhenAll(Entities.Select(id => AskAsync(lost, id, new Ledger.Add($"{id}-1", $"{id}-2"))));
        await Task.WhenAll(cluster.Members.Skip(1).Select(member => AkkaCluster.Get(member.System).JoinAsync(address))).WaitAsync(PluginFixture.WaitTimeout);
        await Poll.UntilAsync("all nodes to be up", PluginFixture.WaitTimeout, () => Task.FromResult(
            cluster.Members.All(static member => AkkaCluster.Get(member.System).State.Members.Count(static found => found.Status == MemberStatus.Up) == 3)));

        _recovered.Clear();
        await lost.KillAsync();
        AkkaCluster.Get(survivor.System).Down(address);
        await Poll.UntilAsync("the entities to restart without a message", PluginFixture.WaitTimeout, () => Task.FromResult(_recovered.Count == Entities.Length));
        Assert.All(Entities, id => Assert.Equal($"{id}-1 {id}-2", _recovered[id]));
        Assert.Equal("ann-1 ann-2 more", await AskAsync(survivor, "ann", new Ledger.Add("more")));
    }

    // Sharding delivers at most once, and the ledger ignores events that it has.
    private static Task<string> AskAsync(EtcdMember member, string id, object command) => Poll.UntilAsync<string>(
        $"a response of {id}",
        PluginFixture.WaitTimeout,
        async () => await ClusterSharding.Get(member.System).ShardRegion("ledger").Ask<string>(new ShardingEnvelope(id, command), TimeSpan.FromSeconds(5)));

    private void Configure(AkkaConfigurationBuilder akka) => akka
        .WithRemoting("127.0.0.1", 0)
        .WithActorRefProvider(ProviderSelection.Cluster.Instance)
        .WithEtcdPersistence()
        .AddHocon(PluginFixture.LongTimeouts, HoconAddMode.Prepend)
        .AddHocon(Hocon, HoconAddMode.Prepend)
        .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append)
        .WithActors((system, _) =>
        {
            Action<string, string> recovered = (id, state) => _recovered[id] = state;
            ClusterSharding.Get(system).Start(
                "ledger",
                id => Props.Create(() => new Ledger(id, recovered)),
                ClusterShardingSettings.Create(system),
                HashCodeMessageExtractor.Create(maxNumberOfShards: 3, static _ => null));
        });
}
