using System.Net.Sockets;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Cluster.Abuse.SmallHeapCluster;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>A member with a real heap of 128 MiB, and a store that has grown with more.</summary>
public sealed class LargeStoreSpec
{
    private const string HeapVariable = "DOTNET_GCHeapHardLimit";
    private const string Enforced = "actor_etcd_memory_quota_enforced_bytes";
    private const string StartedWatches = "grpc_server_msg_received_total{grpc_method=\"Watch\","
        + "grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}";

    private const long Lease = 1;

    [LongFact]
    public async Task End_of_a_lease_with_all_keys_reaches_every_watch_and_is_replayed()
    {
        await using var member = await InheritAsync(keys: 281_600, keyLength: 60);
        await using var channel = await member.Process.ConnectAsync();
        await using var stream = channel.Duplex(EtcdMethods.Watch);
        foreach (var range in new[] { Range("k/", "k0"), Range("k/000", "k/001") })
        {
            var create = new WatchCreateRequest { Key = range.Key, RangeEnd = range.RangeEnd };
            await stream.WriteAsync(new WatchRequest { CreateRequest = create });
            Assert.True((await stream.ReadAsync()).Created);
        }

        var revoke = new LeaseRevokeRequest { ID = Lease };
        await channel.OnceAsync(EtcdMethods.LeaseRevoke, revoke, EtcdErrors.LeaseNotFound.Message);
        WatchResponse[] responses = [await stream.ReadAsync(), await stream.ReadAsync()];
        var byId = responses.ToDictionary(static response => response.WatchId);
        Assert.Equal(281_600, byId[0].Events.Count);
        Assert.Equal(1000, byId[1].Events.Count);

        await member.Process.KillAsync();
        await member.Process.StartAndWaitAsync();
        await using var again = await member.Process.ConnectAsync();
        var left = await again.UntilDoneAsync(EtcdMethods.Range, Range("k/", "k0"));
        Assert.Equal(0, left.Count);
        Assert.DoesNotContain(nameof(OutOfMemoryException), member.Process.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(36_000, 700)]
    [InlineData(220_000, 10)]
    public async Task Watchers_that_replay_the_delete_of_all_keys_at_once_get_all_its_events(int keys, int keyLength)
    {
        await using var member = await InheritAsync(keys, keyLength);
        await using var channel = await member.Process.ConnectAsync();
        var all = Range("k/", "k0");
        var start = (await channel.UntilDoneAsync(EtcdMethods.Range, Range("absent", ""))).Header.Revision + 1;
        var revoke = new LeaseRevokeRequest { ID = Lease };
        await channel.OnceAsync(EtcdMethods.LeaseRevoke, revoke, EtcdErrors.LeaseNotFound.Message);

        await Task.WhenAll(Enumerable.Range(0, 6).Select(async _ =>
        {
            await using var own = await member.Process.ConnectAsync();
            await using var stream = own.Duplex(EtcdMethods.Watch);
            var create = new WatchCreateRequest { Key = all.Key, RangeEnd = all.RangeEnd, StartRevision = start };
            await stream.WriteAsync(new WatchRequest { CreateRequest = create });
            Assert.True((await stream.ReadAsync()).Created);
            Assert.Equal(keys, (await stream.ReadAsync()).Events.Count);
        })).WaitAsync(Within);
        await member.AssertServesAsync();
    }

    [Fact]
    public async Task Paused_watchers_that_each_hold_another_compacted_delete_do_not_fill_the_heap()
    {
        const int Rounds = 12, Keys = 20_000, KeyLength = 700;
        await using var member = await InheritAsync(Keys, KeyLength);
        await using var channel = await member.Process.ConnectAsync();
        var all = Range("k/", "k0");
        var watch = new WatchRequest { CreateRequest = new() { Key = all.Key, RangeEnd = all.RangeEnd } };
        List<TcpClient> paused = [];
        try
        {
            for (var round = 0; round < Rounds; round++)
            {
                paused.Add(new TcpClient());
                await paused[^1].ConnectAsync(member.EndPoint);
                await paused[^1].GetStream().WriteAsync(AbusePattern.Streams(1, "Watch/Watch", watch));
                await Poll.UntilAsync("the watcher", Within, async () => await WatchStreamsAsync() > round);
                var delete = new DeleteRangeRequest { Key = all.Key, RangeEnd = all.RangeEnd };
                await channel.UntilDoneAsync(EtcdMethods.DeleteRange, delete);
                var later = await channel.UntilDoneAsync(EtcdMethods.Put, Put("later", 1));
                var compaction = new CompactionRequest { Revision = later.Header.Revision, Physical = true };
                await channel.OnceAsync(EtcdMethods.Compact, compaction, EtcdErrors.Compacted.Message);
                await Poll.UntilAsync("room for puts", Within, TryRefillAsync);
            }

            await member.AssertServesAsync();
        }
        finally
        {
            paused.ForEach(static client => client.Dispose());
        }

        Task<double> WatchStreamsAsync() => MetricAsync(member.Process, StartedWatches);

        // The watchers can fill the budget of this address until their deadline.
        async Task<bool> TryRefillAsync()
        {
            try
            {
                await PutAsync(member.Process, Keys, KeyLength);
                return true;
            }
            catch (GrpcCallException refusal) when (refusal.Detail == EtcdErrors.TooManyRequests.Message)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Second_restart_does_not_extend_the_quota_again()
    {
        await using var member = await InheritAsync(keys: 30_000, keyLength: 700);
        var file = Path.Combine(member.Process.Settings.DataDir, "member", "memory-quota");
        await Poll.UntilAsync("the saved quota", Within, () => Task.FromResult(File.Exists(file)));
        var first = await MetricAsync(member.Process, Enforced);
        await PutAsync(member.Process, keys: 1000, keyLength: 701);

        await member.Process.KillAsync();
        await member.Process.StartAndWaitAsync();
        await member.AssertServesAsync();
        Assert.Equal(first, await MetricAsync(member.Process, Enforced));
    }

    private static async Task<SmallHeapMember> InheritAsync(int keys, int keyLength)
    {
        var environment = new Dictionary<string, string> { [HeapVariable] = $"{1 << 30:x}" };
        string[] flags = ["--max-txn-ops=2000", "--auto-compaction-retention=0"];
        var member = await SmallHeapMember.StartAsync(
            settings => settings with { Environment = environment, ExtraArguments = flags });
        try
        {
            await using (var channel = await member.Process.ConnectAsync())
            {
                var grant = new LeaseGrantRequest { ID = Lease, TTL = 9000 };
                await channel.OnceAsync(EtcdMethods.LeaseGrant, grant, EtcdErrors.LeaseExist.Message);
            }

            await PutAsync(member.Process, keys, keyLength);
            await member.Process.TerminateAsync();
            environment[HeapVariable] = $"{128 << 20:x}";
            await member.Process.StartAndWaitAsync();
            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

    private static async Task PutAsync(MemberProcess member, int keys, int keyLength)
    {
        await using var channel = await member.ConnectAsync();
        foreach (var numbers in Enumerable.Range(0, keys).Chunk(2000))
        {
            var puts = numbers.Select(number => new RequestOp
            {
                RequestPut = new PutRequest(Put($"k/{number:d6}".PadRight(keyLength), 0)) { Lease = Lease },
            });
            await channel.UntilDoneAsync(EtcdMethods.Txn, new TxnRequest { Success = { puts } });
        }
    }
}
