using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.MultiNode;

/// <summary>Catch-up of members that fall behind the retained log, and member replacement.</summary>
public sealed class ReplaceNodesSpec(ITestOutputHelper output)
    : BusyClusterSpec(output, config: $"akka.etcd {{ snapshot-count = 100, raft.catch-up-entries = {CatchUpEntries} }}")
{
    private const int CatchUpEntries = 20;
    private const int Puts = 60;
    private const int ValueBytes = 50_000;
    private const int FewBytes = 300_000;

    [Fact]
    public async Task Snapshot_is_taken_up_again_after_a_partition()
    {
        var leader = await KnownLeaderAsync();
        var behind = Others(leader)[0];
        Cluster.Partition(behind);

        // Also drop the messages in flight.
        Cluster.BreakConnections(behind);
        for (var i = 0; i < Puts; i++)
        {
            var key = $"large/{i}";
            await Poll.UntilAsync(key, WaitTimeout, async () => await leader.Etcd.PutAsync(key, new byte[ValueBytes]) > 0);
        }

        var lastPut = NodeOf(leader).View.Revision;

        // An older checkpoint may be small enough to arrive before the interruption. The first new one may have begun during the puts.
        await NextCheckpointAsync(leader);
        await NextCheckpointAsync(leader);
        var before = NodeOf(behind).View.Revision;

        // The snapshot transfer starts on a slow link, is interrupted, and must still complete.
        Cluster.Throttle(bytesPerSecond: 500_000, behind);
        Cluster.Reconnect(behind);
        await Poll.UntilAsync("some of the snapshot", WaitTimeout, () => Task.FromResult(FetchedBytes(behind) >= FewBytes));
        Cluster.Partition(behind);
        await ProgressAsync(Others(behind), 50);

        // What the leader sent early in the partition has arrived late, and may be the offer of a small checkpoint.
        Assert.InRange(NodeOf(behind).View.Revision, before, lastPut - 1);
        Cluster.Heal();
        await AllProgressAsync();
        await VerifyAsync();
    }

    [Fact]
    public async Task Lost_member_is_replaced_and_hears_that_it_was_removed()
    {
        var gone = Others(await KnownLeaderAsync())[0];
        Cluster.Partition(gone);
        await Cluster.RemoveMemberAsync(gone);
        await WorkAsync(await Cluster.AddMemberAsync());
        await ProgressAsync(Cluster.Members);

        // The removed member learns of its removal and does not disrupt the cluster.
        await KnownLeaderAsync();
        await HoldsAsync(async () =>
        {
            var before = RaftStates();
            Cluster.Heal();
            await Poll.UntilAsync($"{gone} to hear that it was removed", WaitTimeout, () => Task.FromResult(
                gone.Etcd.Health.Reason.Contains("removed", StringComparison.Ordinal)));
            await ProgressAsync(Cluster.Members);
            return RaftStates() is var after && after == before ? null : $"{before} became {after}";
        });
        await VerifyAsync();
    }

    private static Task NextCheckpointAsync(EtcdMember member)
    {
        var directory = EmbeddedMember.Get(member.System).Runtime.Start.Directory;
        var known = DataFiles.Checkpoints(directory);
        return Poll.UntilAsync("a checkpoint", WaitTimeout, () => Task.FromResult(DataFiles.Checkpoints(directory).Except(known).Any()));
    }

    /// <summary>The bytes that a member has downloaded of a peer's segment.</summary>
    private static long FetchedBytes(EtcdMember member) => new DirectoryInfo(EmbeddedMember.Get(member.System).Runtime.Start.Directory.SegmentsPath)
        .EnumerateFiles("*.part").Sum(static file => file.Length);
}
