using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Cluster.Abuse.SmallHeapCluster;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>The estimates of the memory quota against a real heap limit.</summary>
public sealed class FullHeapSpec
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task Member_that_is_full_of_small_keys_restarts_deletes_them_at_once_and_takes_writes_again()
    {
        await using var member = await SmallHeapMember.StartAsync("--max-txn-ops=2000");
        await using (var channel = await member.Process.ConnectAsync())
        {
            var refusal = await Assert.ThrowsAsync<GrpcCallException>(async () =>
            {
                foreach (var keys in Enumerable.Range(0, 3_000_000).Chunk(2000))
                {
                    var puts = keys.Select(static key => new RequestOp { RequestPut = Put($"k/{key:d58}", 20) });
                    await channel.UntilDoneAsync(EtcdMethods.Txn, new TxnRequest { Success = { puts } });
                }
            });
            Assert.Equal(EtcdErrors.NoSpace.Message, refusal.Detail);
        }

        await member.Process.KillAsync();
        await member.Process.StartAndWaitAsync();
        await using var again = await member.Process.ConnectAsync();
        var all = Range("k/", "k0");
        var delete = new DeleteRangeRequest { Key = all.Key, RangeEnd = all.RangeEnd };
        var revision = (await again.UntilDoneAsync(EtcdMethods.DeleteRange, delete)).Header.Revision;
        var compaction = new CompactionRequest { Revision = revision };
        await again.OnceAsync(EtcdMethods.Compact, compaction, EtcdErrors.Compacted.Message);
        await member.AssertServesAsync();
    }

    [Fact]
    public async Task Standby_with_too_little_memory_copies_no_key_until_it_has_more()
    {
        using var dir = new TempDir();
        await using var source = await SmallHeapMember.StartAsync("--max-txn-ops=2000");
        foreach (var keys in Enumerable.Range(0, 10_000).Chunk(2000))
        {
            var puts = keys.Select(static key => new RequestOp { RequestPut = Put($"{key}".PadRight(400), 1) });
            await source.Process.CallAsync(EtcdMethods.Txn, new TxnRequest { Success = { puts } });
        }

        var hocon = Path.Combine(dir.Path, "memory.conf");
        await File.WriteAllTextAsync(hocon, "akka.etcd.store.memory-quota-percent = 1");
        await using var standby = new ActorEtcdProcess(MemberSettings.Alone(dir.Path, "standby") with
        {
            Environment = SmallHeapCluster.Environment,
            ExtraArguments = ["--standby-of", source.Process.Endpoint, "--hocon-file", hocon],
        });
        standby.Start();
        await standby.UntilLoggedAsync("far exceed the memory quota");
        await standby.KillAsync();
        Assert.DoesNotContain("standby: copied the source's snapshot", standby.Log, StringComparison.Ordinal);

        await File.WriteAllTextAsync(hocon, "akka.etcd.store.memory-quota-percent = 2");
        await standby.StartAndWaitAsync();
    }
}
