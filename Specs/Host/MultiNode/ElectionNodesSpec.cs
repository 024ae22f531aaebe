using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.MultiNode;

public sealed class ElectionNodesSpec(ITestOutputHelper output) : BusyClusterSpec(output)
{
    [Fact]
    public async Task Leader_transfers_leadership_under_load_to_a_named_member_and_to_any()
    {
        foreach (var target in Others(await KnownLeaderAsync()))
        {
            await TransferLeadershipAsync(target);
        }

        await TransferLeadershipAsync(target: null);
        await VerifyAsync();
    }

    private async Task TransferLeadershipAsync(EtcdMember? target)
    {
        var leader = await KnownLeaderAsync();
        while (leader != target && !await HoldsAsync(() => AskForTransferAsync(leader, target)))
        {
            leader = await KnownLeaderAsync();
        }

        await Poll.UntilAsync($"{target?.Name ?? "another"} to lead", WaitTimeout, async () =>
            await Cluster.LeaderAsync() is var next && (target is null ? next != leader : next == target));
        await AllProgressAsync();
    }

    private async Task<string?> AskForTransferAsync(EtcdMember leader, EtcdMember? target)
    {
        try
        {
            return await NodeOf(leader).TransferLeadershipAsync(target is null ? MemberId.None : NodeOf(target).Settings.Raft.Id, 4 * ElectionTimeout);
        }
        catch (AskTimeoutException silence)
        {
            return silence.Message;
        }
    }
}
