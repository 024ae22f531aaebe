using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.MultiNode;

public sealed class PartitionNodesSpec(ITestOutputHelper output) : BusyClusterSpec(output)
{
    [Fact]
    public async Task Leader_cut_off_is_replaced_and_serves_nothing()
    {
        var old = await KnownLeaderAsync();
        Cluster.Partition(old);
        await NothingIsServedAsync([old], async () =>
        {
            Assert.NotSame(old, await Cluster.LeaderAsync());
            await ProgressAsync(Others(old));
        });
        Cluster.Heal();
        await AllProgressAsync();
        await VerifyAsync();
    }

    // Pre-vote keeps the member from raising its term while the others still have a leader.
    [Fact]
    public async Task Follower_cut_off_serves_nothing_and_causes_no_disruption_when_it_returns()
    {
        await LeaderStaysAsync(async leader =>
        {
            var follower = Others(leader)[0];
            Cluster.Partition(follower);
            await NothingIsServedAsync([follower], () => ProgressAsync(Others(follower), 100));
            Cluster.Heal();
            await AllProgressAsync();
        });
        await VerifyAsync();
    }

    [Fact]
    public async Task No_member_leads_without_a_quorum_and_requests_are_refused()
    {
        Cluster.Partition();
        await NothingIsServedAsync([.. Cluster.Members], () => Task.WhenAll(Cluster.Members.Select(member =>
            Assert.ThrowsAsync<EtcdException>(async () => await NodeOf(member).LinearizeAsync()))));
        Cluster.Heal();
        await AllProgressAsync();
        await VerifyAsync();
    }
}
