using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

/// <summary>Contention among clients of the lock service, and with <c>etcdctl lock</c>.</summary>
public sealed class LockServiceSpec(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private EtcdChannel Channel => fixture.Server.Channel;

    [Fact]
    public async Task Lock_key_is_the_name_and_the_lease_in_hex()
    {
        long lease = await GrantAsync(0xabc);
        LockResponse held = await LockAsync("layout", lease);
        RangeResponse found = await KeysAsync("layout");

        Assert.Equal("layout/abc", held.Key.ToStringUtf8());
        Assert.Equal(lease, Assert.Single(found.Kvs).Lease);
        Assert.Equal(found.Kvs[0].CreateRevision, held.Header.Revision);
        Assert.Equal(held.Key, (await LockAsync("layout", lease)).Key);
    }

    [Fact]
    public async Task Lock_passes_to_waiters_in_the_order_they_came()
    {
        LockResponse first = await LockAsync("order", 0);
        Task<LockResponse> second = LockAsync("order", 0);
        await UntilQueuedAsync("order", 2);
        Task<LockResponse> third = LockAsync("order", 0);
        await UntilQueuedAsync("order", 3);
        Assert.False(second.IsCompleted);

        await UnlockAsync(first.Key);
        LockResponse next = await second.WaitAsync(WaitTimeout);
        Assert.False(third.IsCompleted);

        await UnlockAsync(next.Key);
        Assert.Equal((await third.WaitAsync(WaitTimeout)).Key, Assert.Single((await KeysAsync("order")).Kvs).Key);
    }

    [Fact]
    public async Task Lock_that_is_no_longer_wanted_leaves_the_queue()
    {
        LockResponse held = await LockAsync("cancelled", 0);
        using var cancel = new CancellationTokenSource();
        Task<LockResponse> waiting = LockAsync("cancelled", 0, cancel.Token);
        await UntilQueuedAsync("cancelled", 2);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<Exception>(() => waiting);
        await UntilQueuedAsync("cancelled", 1);
        Assert.Equal(held.Key, (await KeysAsync("cancelled")).Kvs[0].Key);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task One_of_two_calls_with_a_lease_gives_up_and_the_other_gets_the_lock(int leaving)
    {
        string name = $"twice{leaving}";
        LockResponse held = await LockAsync(name, 0);
        long lease = await GrantAsync(0x90 + leaving);
        using var cancel = new CancellationTokenSource();
        Task<LockResponse>[] calls = await LockTwiceAsync(name, lease, leaving == 0 ? cancel.Token : default, leaving == 1 ? cancel.Token : default);
        double ended = await CancelledLocksAsync();

        await cancel.CancelAsync();
        await Poll.UntilAsync("the call to end", WaitTimeout, async () => await CancelledLocksAsync() > ended);
        await UnlockAsync(held.Key);

        Assert.Equal((await calls[1 - leaving].WaitAsync(WaitTimeout)).Key, Assert.Single((await KeysAsync(name)).Kvs).Key);
    }

    [Fact]
    public async Task Two_calls_with_a_lease_give_up_and_leave_the_queue()
    {
        await LockAsync("both", 0);
        using var cancel = new CancellationTokenSource();
        await LockTwiceAsync("both", await GrantAsync(0x92), cancel.Token, cancel.Token);

        await cancel.CancelAsync();

        await UntilQueuedAsync("both", 1);
    }

    [Fact]
    public async Task Lock_whose_key_was_created_again_while_waiting_does_not_jump_the_queue()
    {
        LockResponse held = await LockAsync("recreated", 0);
        long lease = await GrantAsync(0x78);
        Task<LockResponse> stale = LockAsync("recreated", lease);
        await UntilQueuedAsync("recreated", 2);
        Task<LockResponse> next = LockAsync("recreated", 0);
        await UntilQueuedAsync("recreated", 3);
        ByteString key = ByteString.CopyFromUtf8("recreated/78");
        await UnlockAsync(key);
        await Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = key, Lease = lease });

        await UnlockAsync(held.Key);

        await next.WaitAsync(WaitTimeout);
        Assert.Equal("mutex: session is expired", (await Assert.ThrowsAsync<GrpcCallException>(() => stale.WaitAsync(WaitTimeout))).Detail);
    }

    [Fact]
    public async Task Lock_whose_lease_ends_while_waiting_reports_it()
    {
        LockResponse held = await LockAsync("expired", 0);
        long lease = await GrantAsync(0x77);
        Task<LockResponse> waiting = LockAsync("expired", lease);
        await UntilQueuedAsync("expired", 2);

        await Channel.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease });
        await UnlockAsync(held.Key);

        GrpcCallException failure = await Assert.ThrowsAsync<GrpcCallException>(() => waiting.WaitAsync(WaitTimeout));
        Assert.Equal((StatusCode.Unknown, "mutex: session is expired"), (failure.Code, failure.Detail));
    }

    [Fact]
    public async Task Lock_with_an_unknown_lease_is_refused()
    {
        GrpcCallException failure = await Assert.ThrowsAsync<GrpcCallException>(() => LockAsync("unknown", 0x123456));
        Assert.Equal(
            (StatusCode.Unknown, "etcdserver: requested lease not found"), (failure.Code, failure.Detail));
    }

    [Fact]
    public async Task Etcdctl_lock_and_the_service_exclude_each_other()
    {
        LockResponse held = await LockAsync("shared", 0);
        using Process etcdctl = Etcdctl.Start(fixture.Server.Process.Endpoint, ["lock", "shared"]);
        try
        {
            await UntilQueuedAsync("shared", 2);
            Task<LockResponse> waiting = LockAsync("shared", 0);
            await UntilQueuedAsync("shared", 3);

            await UnlockAsync(held.Key);
            string? printed = await etcdctl.StandardOutput.ReadLineAsync().WaitAsync(WaitTimeout);
            Assert.StartsWith("shared/", printed, StringComparison.Ordinal);
            Assert.False(waiting.IsCompleted);

            await UnlockAsync(ByteString.CopyFromUtf8(printed!));
            await waiting.WaitAsync(WaitTimeout);
        }
        finally
        {
            etcdctl.Kill();
        }
    }

    private async Task<LockResponse> LockAsync(string name, long lease, CancellationToken cancellationToken = default)
    {
        var request = new LockRequest { Name = ByteString.CopyFromUtf8(name), Lease = lease };
        return await Channel.UnaryAsync(ConcurrencyMethods.Lock, request, cancellationToken: cancellationToken);
    }

    private async Task<Task<LockResponse>[]> LockTwiceAsync(string name, long lease, CancellationToken first, CancellationToken second)
    {
        Task<LockResponse> earlier = LockAsync(name, lease, first);
        await UntilQueuedAsync(name, 2);
        Task<LockResponse> later = LockAsync(name, lease, second);
        await Poll.UntilAsync("the second call to join", WaitTimeout, async () => (await KeysAsync(name)).Kvs.Any(static key => key.Version == 2));
        return [earlier, later];
    }

    private Task<double> CancelledLocksAsync() => SmallHeapCluster.MetricAsync(
        fixture.Server.Process, "grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Lock\",grpc_service=\"v3lockpb.Lock\",grpc_type=\"unary\"}");

    private async Task UnlockAsync(ByteString key)
        => await Channel.UnaryAsync(ConcurrencyMethods.Unlock, new UnlockRequest { Key = key });

    private async Task<long> GrantAsync(long id)
        => (await Channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = 60 })).ID;

    private async Task<RangeResponse> KeysAsync(string name) => await Channel.UnaryAsync(
        EtcdMethods.Range,
        new RangeRequest { Key = ByteString.CopyFromUtf8(name + "/"), RangeEnd = ByteString.CopyFromUtf8(name + "0") });

    private Task UntilQueuedAsync(string name, int count) => Poll.UntilAsync(
        $"{count} keys under {name}", WaitTimeout, async () => (await KeysAsync(name)).Kvs.Count == count);
}
