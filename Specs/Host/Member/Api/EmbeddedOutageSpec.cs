using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>What an application sees while its embedded node is isolated.</summary>
public sealed class EmbeddedOutageSpec
{
    private static readonly TimeSpan LongTtl = TimeSpan.FromHours(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Isolated_node_refuses_key_requests_without_effect_and_keeps_its_locks_and_observers()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var leader = await cluster.LeaderAsync();
        var apart = cluster.Members.First(member => member != leader);
        var (etcd, node) = (apart.Etcd, await apart.Etcd.Node);
        var held = await etcd.LockAsync("job", LongTtl);
        cluster.Partition(apart);
        await Poll.UntilAsync("the outage", Timeout, () => Task.FromResult(node.Serving.Outage == Outage.Isolated));

        await EtcdContract.RefusedAsync(EtcdError.NoLeader, () => etcd.PutAsync("key", "refused"));
        await EtcdContract.RefusedAsync(EtcdError.NoLeader, () => etcd.GetAsync("key"));
        await EtcdContract.RefusedAsync(EtcdError.NoLeader, () => etcd.TimeToLiveAsync(new LeaseId(1)));
        await EtcdContract.RefusedAsync(EtcdError.NoLeader, () => etcd.MembersAsync());
        Assert.Equal(node.Serving.Verdict().Problem, etcd.Health.Reason);
        Assert.Single((await etcd.Transaction().Then(new RangeRequest { Key = held.Key, Serializable = true }).CommitAsync()).Entries);
        var observing = etcd.LeadersAsync("job").FirstAsync().AsTask();

        cluster.Heal();
        Assert.Equal(held.Key, (await observing.WaitAsync(Timeout))!.Key);
        Assert.True(held.IsHeld);
        Assert.Null(await etcd.GetAsync("key"));
    }
}
