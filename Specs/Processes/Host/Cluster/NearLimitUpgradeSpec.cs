using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Cluster.Abuse.SmallHeapCluster;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Rolling upgrades of stores that are near or above a limit, with real heaps of 128 MiB.</summary>
public sealed class NearLimitUpgradeSpec
{
    private const int Heap = 128 << 20;
    private const int MemoryQuota = Heap / 5 * 2;
    private const int StorageQuota = 64 << 20;
    private const int KeyLength = 60;
    private const int Batch = 1000;

    [LongFact]
    public Task Member_that_returns_with_less_memory_than_its_peers_stops_no_write()
        => UpgradeAsync(member => PutKeysAsync(member, MemoryQuota / 4 * 5), otherHeap: 4 * Heap);

    [LongFact]
    public Task Values_near_the_storage_quota_stop_no_write()
        => UpgradeAsync(static async member =>
        {
            await using var channel = await member.ConnectAsync();
            for (var percent = 0; percent < 97; percent++)
            {
                await channel.UntilDoneAsync(EtcdMethods.Put, Put($"k/{percent}", StorageQuota / 100));
            }
        });

    /// <param name="otherHeap">The heap of every member but the first one of the new release.</param>
    private static async Task UpgradeAsync(Func<MemberProcess, Task> fill, int otherHeap = Heap)
    {
        var binary = (string?)await OldRelease.BinaryAsync();
        var environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"{otherHeap:x}" };
        string[] flags = [$"--max-txn-ops={Batch}", $"--quota-backend-bytes={StorageQuota}"];
        await using var cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            settings => settings with { Binary = () => binary, Environment = environment },
            flags);
        await cluster.GuardAsync(async () =>
        {
            await fill(cluster.Members[0]);
            binary = null;
            foreach (var member in cluster.Members)
            {
                Assert.Equal(0, await member.TerminateAsync());
                environment["DOTNET_GCHeapHardLimit"] = $"{(member == cluster.Members[0] ? Heap : otherHeap):x}";
                await member.StartAndWaitAsync();
                await Task.WhenAll(cluster.Members.Select(AssertWritesAsync));
            }
        });
    }

    private static async Task AssertWritesAsync(MemberProcess member)
    {
        await PutAsync(member, 100, static put => $"k/{put}");
        await using var channel = await member.ConnectAsync();
        await GrantAsync(channel);
        Assert.Empty((await channel.UntilDoneAsync(EtcdMethods.Alarm, new AlarmRequest())).Alarms);
        Assert.DoesNotContain(nameof(OutOfMemoryException), member.Log, StringComparison.Ordinal);
    }

    private static Task<LeaseGrantResponse> GrantAsync(EtcdChannel channel)
        => channel.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 });

    private static Task PutKeysAsync(MemberProcess member, int bytes) => PutAsync(
        member,
        bytes / (int)MemoryCost.OfNewKey(KeyLength),
        static put => $"k/{put:d8}".PadRight(KeyLength));

    private static async Task PutAsync(MemberProcess member, int count, Func<int, string> keyOf)
    {
        await using var channel = await member.ConnectAsync();
        foreach (var numbers in Enumerable.Range(0, count).Chunk(Batch))
        {
            var puts = numbers.Select(number => new RequestOp { RequestPut = Put(keyOf(number), 1) });
            await channel.UntilDoneAsync(EtcdMethods.Txn, new TxnRequest { Success = { puts } });
        }
    }
}
