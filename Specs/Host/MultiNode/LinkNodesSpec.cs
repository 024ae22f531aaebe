using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.MultiNode;

[Trait("Category", "Extended")]
public sealed class LinkNodesSpec(ITestOutputHelper output) : BusyClusterSpec(output)
{
    [Fact]
    public Task Leader_that_is_not_heard_is_replaced() => IsReplacedAsync(leader => Cluster.Mute(leader));

    [Fact]
    public Task Leader_that_hears_no_peer_is_replaced() => IsReplacedAsync(leader => Cluster.Deafen(leader));

    [Fact]
    public async Task Follower_that_hears_no_peer_serves_nothing_and_does_not_raise_the_term()
    {
        await LeaderStaysAsync(async leader =>
        {
            var follower = Others(leader)[0];
            Cluster.Deafen(follower);
            await NothingIsServedAsync([follower], () => ProgressAsync(Others(follower), 100));
            Cluster.Heal();
            await AllProgressAsync();
        });
        await VerifyAsync();
    }

    [Fact]
    public async Task Follower_whose_links_lose_messages_and_break_stops_no_other_member()
    {
        var follower = Others(await KnownLeaderAsync())[0];
        Cluster.Lose(0.5, follower);
        for (var broken = 0; broken < 4; broken++)
        {
            await ProgressAsync(Others(follower), 25);
            Cluster.BreakConnections(follower);
        }

        Cluster.Heal();
        await AllProgressAsync();
        await VerifyAsync();
    }

    // It takes the links longer than an election timeout.
    [Fact]
    public async Task Large_value_on_slow_links_does_not_cost_the_leadership()
    {
        Cluster.Throttle(bytesPerSecond: 400_000);
        await LeaderStaysAsync(async leader =>
        {
            await Poll.UntilAsync("a large put", WaitTimeout, async () => await leader.Etcd.PutAsync("large", new byte[1_200_000]) > 0);
            await AllProgressAsync();
        });
        await VerifyAsync();
    }

    private async Task IsReplacedAsync(Action<EtcdMember> cut)
    {
        var old = await KnownLeaderAsync();
        cut(old);
        await NothingIsServedAsync([old], async () =>
        {
            Assert.NotSame(old, await Cluster.LeaderAsync());
            await ProgressAsync(Others(old));
        });
        Cluster.Heal();
        await AllProgressAsync();
        await VerifyAsync();
    }
}
