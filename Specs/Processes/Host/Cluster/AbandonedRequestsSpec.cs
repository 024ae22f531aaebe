using ActorEtcd.Client;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos;
using ActorEtcd.Specs.Processes.Host.Server.Api.Services;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Clients give up at a member that is cut off and go on at another. Then the link returns.</summary>
public sealed class AbandonedRequestsSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly ChaosSettings Settings = new() { Seed = 1, Length = TimeSpan.Zero };

    [Fact]
    public async Task Abandoned_writes_are_not_applied_later()
    {
        await using var cluster = await ChaosCluster.StartAsync(Settings);
        await using var apart = await cluster.Members[0].ConnectAsync();
        await using var other = await cluster.Members[1].ConnectAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{cluster.Members[0].Endpoint}") };
        long lease = await GrantAsync(other);
        await other.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("kept"), Lease = lease });
        await CutOffAsync(cluster, apart);

        using var cancel = new CancellationTokenSource(ShortTimeout);
        using var json = new StringContent("""{"key":"Z2F0ZXdheQ=="}""");
        using var form = new FormUrlEncodedContent([new("value", "v")]);
        Task[] calls =
        [
            apart.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Text("deadline") }, ShortTimeout),
            apart.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Text("cancelled") }, cancellationToken: cancel.Token),
            apart.UnaryAsync(EtcdMethods.Txn, new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = Text("txn") } } } }, ShortTimeout),
            apart.UnaryAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Text("kept") }, ShortTimeout),
            apart.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease }, ShortTimeout),
            apart.UnaryAsync(EtcdMethods.Compact, new CompactionRequest { Revision = 2 }, ShortTimeout),
            apart.UnaryAsync(ConcurrencyMethods.Lock, new LockRequest { Name = Text("lock"), Lease = lease }, ShortTimeout),
            apart.UnaryAsync(ConcurrencyMethods.Unlock, new UnlockRequest { Key = Text("kept") }, ShortTimeout),
            http.PostAsync(new Uri("/v3/kv/put", UriKind.Relative), json, cancel.Token),
            http.PutAsync(new Uri("/v2/keys/late", UriKind.Relative), form, cancel.Token),
        ];
        await Task.WhenAll(calls).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await other.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("newer") });
        await AssertReadWaitsAsync(http);
        await HealAsync(cluster, apart);

        Assert.Equal(["healed", "kept", "newer"], await KeysAsync(other, "\0", "\0"));
        Assert.Empty((await other.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Text("kept"), Revision = 1 })).Kvs);
        using var v2 = await http.GetAsync(new Uri("/v2/keys/late", UriKind.Relative));
        Assert.Equal(System.Net.HttpStatusCode.NotFound, v2.StatusCode);
    }

    [Fact]
    public async Task Abandoned_write_of_an_embedded_node_does_not_overwrite_a_newer_one()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        var leader = await cluster.LeaderAsync();
        var apart = cluster.Members.First(member => member != leader);
        var node = await apart.Etcd.Node;
        cluster.Partition(apart);
        await Poll.UntilAsync("the member to lose its leader", WaitTimeout, () => Task.FromResult(node.Status.Leader.IsNone));

        using var cancel = new CancellationTokenSource();
        var abandoned = apart.Etcd.PutAsync("key", "abandoned", cancellationToken: cancel.Token);
        await cancel.CancelAsync();

        // On a slow machine the outage has begun, and the write is refused instead.
        Assert.True(await Record.ExceptionAsync(() => abandoned) is OperationCanceledException or EtcdException { Error: EtcdError.NoLeader });
        await Poll.UntilAsync("the newer write", WaitTimeout, async () => await leader.Etcd.PutAsync("key", "newer") > 0);
        cluster.Heal();
        await Poll.UntilAsync("the member to return", WaitTimeout, async () => await apart.Etcd.PutAsync("healed", "") > 0);

        Assert.Equal("newer", (await apart.Etcd.GetAsync("key"))!.Value.ToString());
    }

    [Fact]
    public async Task Lock_and_campaign_that_are_repeated_elsewhere_survive_the_late_clean_up()
    {
        await using var cluster = await ChaosCluster.StartAsync(Settings);
        await using var apart = await cluster.Members[0].ConnectAsync();
        await using var other = await cluster.Members[1].ConnectAsync();
        var (first, second) = (await GrantAsync(other), await GrantAsync(other));
        await other.UntilDoneAsync(ConcurrencyMethods.Lock, new LockRequest { Name = Text("q/lock"), Lease = first });
        await other.UntilDoneAsync(ConcurrencyMethods.Lock, new LockRequest { Name = Text("q/vote"), Lease = first });
        var locking = new LockRequest { Name = Text("q/lock"), Lease = second };
        var campaign = new CampaignRequest { Name = Text("q/vote"), Lease = second };
        using var cancel = new CancellationTokenSource();
        var waiting = Task.WhenAll(
            apart.UnaryAsync(ConcurrencyMethods.Lock, locking, cancellationToken: cancel.Token),
            apart.UnaryAsync(ConcurrencyMethods.Campaign, campaign, cancellationToken: cancel.Token));
        await Poll.UntilAsync("both calls to wait", WaitTimeout, async () => (await KeysAsync(apart, "q/", "q0")).Length == 4);
        await CutOffAsync(cluster, apart);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => waiting);
        await other.UntilDoneAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Text($"q/lock/{first:x}") });
        await other.UntilDoneAsync(EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = Text($"q/vote/{first:x}") });
        await other.UntilDoneAsync(ConcurrencyMethods.Lock, locking);
        await other.UntilDoneAsync(ConcurrencyMethods.Campaign, campaign);
        await HealAsync(cluster, apart);

        Assert.Equal([$"q/lock/{second:x}", $"q/vote/{second:x}"], await KeysAsync(other, "q/", "q0"));
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private static async Task<long> GrantAsync(EtcdChannel channel) => (await channel.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 600 })).ID;

    private static async Task<string[]> KeysAsync(EtcdChannel channel, string start, string end)
        => [.. (await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Text(start), RangeEnd = Text(end) })).Kvs.Select(static kv => kv.Key.ToStringUtf8())];

    private static async Task CutOffAsync(ChaosCluster cluster, EtcdChannel apart)
    {
        string name = cluster.Members[0].Settings.Name;
        foreach (var peer in cluster.Members.Skip(1))
        {
            cluster.Links.Between(name, peer.Settings.Name).Block();
            cluster.Links.Between(peer.Settings.Name, name).Block();
        }

        await Poll.UntilAsync("the member to lose its leader", WaitTimeout, async () => (await apart.UnaryAsync(EtcdMethods.Status, new StatusRequest())).Leader == 0);
    }

    // The member learns of a disconnect after its client, and shows that nowhere. This read gives it the time, and ends
    // long before the abandoned writes would time out.
    private static async Task AssertReadWaitsAsync(HttpClient http)
    {
        using var cancel = new CancellationTokenSource(4 * ShortTimeout);
        using var json = new StringContent("""{"key":"a2VwdA=="}""");
        var read = http.PostAsync(new Uri("/v3/kv/range", UriKind.Relative), json, cancel.Token);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);
    }

    // The member proposes in order, so whatever it still held is applied before this write.
    private static async Task HealAsync(ChaosCluster cluster, EtcdChannel apart)
    {
        cluster.Links.HealAll();
        await Poll.UntilAsync("the member to find a leader", WaitTimeout, async () => (await apart.UnaryAsync(EtcdMethods.Status, new StatusRequest())).Leader != 0);
        await apart.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("healed") });
    }
}
