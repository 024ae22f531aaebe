using ActorEtcd.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.MultiNode;

[Trait("Category", "Extended")]
public sealed class SidesNodesSpec(ITestOutputHelper output) : BusyClusterSpec(output, members: 5)
{
    [Fact]
    public async Task Three_of_five_continue_and_two_serve_nothing_whichever_side_has_the_leader()
    {
        await FallApartAsync(besideLeader: 1);
        await FallApartAsync(besideLeader: 2);
        await VerifyAsync();
    }

    private async Task FallApartAsync(int besideLeader)
    {
        var leader = await KnownLeaderAsync();
        EtcdMember[] with = [leader, .. Others(leader).Take(besideLeader)];
        var without = Others(with);
        var (majority, minority) = with.Length > without.Length ? (with, without) : (without, with);

        Cluster.Partition(minority);
        await NothingIsServedAsync(minority, async () =>
        {
            Assert.Contains(await Cluster.LeaderAsync(), majority);
            await ProgressAsync(majority);
        });
        Cluster.Heal();
        await AllProgressAsync();
    }
}
