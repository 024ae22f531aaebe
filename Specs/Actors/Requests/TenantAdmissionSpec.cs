using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Support;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Requests;

/// <summary>A node's write path and request batcher in virtual time. The spec plays Raft. Users a and b own the prefixes a/ and b/.</summary>
public sealed class TenantAdmissionSpec : LongTimeoutTestKit
{
    private const int StoreBytes = 4 << 20;

    private static readonly RequestSettings Settings = RequestSettings.For(TimeSpan.FromSeconds(1)) with { PendingMax = 2000 };

    private readonly Queue<ReadOnlyMemory<byte>> _proposed = new();
    private readonly TestProbe _raft;
    private readonly TestActorRef<RequestBatcherActor> _requests;
    private readonly EdgeNode _edge;

    public TenantAdmissionSpec()
        : base(VirtualTimeScheduler.Config)
    {
        _raft = CreateTestProbe();
        _requests = ActorOfAsTestActorRef<RequestBatcherActor>(RequestBatcherActor.Props(Settings, new RequestCounters(), appliedIndex: 0));
        _requests.Tell(new UseRaft(_raft));
        _edge = new EdgeNode(_requests, static settings => settings with { QuotaBytes = StoreBytes });
        foreach (var user in (string[])["root", "a", "b"])
        {
            _edge.Store.Apply(
                new AuthRequest.UserAdd(user, "", HasNoPassword: true),
                new AuthRequest.RoleAdd(user),
                new AuthRequest.RoleGrantPermission(user, new Permission(PermissionType.ReadWrite, $"{user}/", $"{user}0")),
                new AuthRequest.UserGrantRole(user, user));
        }

        _edge.Store.Apply(new AuthRequest.Enable());
        Limit(new("a/"), new("b/"));
    }

    [Fact]
    public async Task Rate_allows_a_burst_of_one_second_refills_and_spares_deletes_and_neighbours()
    {
        Limit(new PrefixQuota("a/", RateMax: 10), new PrefixQuota("a/k"));
        Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(10, await PassedAsync(Puts("a", 30)));
        var refusal = await Assert.ThrowsAsync<EtcdException>(() => _edge.Node.TxnAsync(new([], [], [new TxnRequest([], [new PutRequest("a/k", "")], [])]), As("a")).AsTask());
        Assert.Equal((EtcdError.TooManyRequests, "prefix \"a/\" is limited to 10 writes per second"), (refusal.Error, refusal.Reason));
        Assert.Equal(31, await PassedAsync([.. Puts("b", 30), _edge.Node.DeleteRangeAsync(new("a/k"), As("a")).AsTask()]));
        Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal(5, await PassedAsync(Puts("a", 30)));
    }

    [Fact]
    public async Task Write_without_permission_neither_uses_the_rate_nor_learns_of_the_quota()
    {
        Limit(new PrefixQuota("a/", BytesMax: 100, RateMax: 1));
        var foreign = Puts("b", 5, new PutRequest("a/k", new byte[200]));
        Assert.Equal(1, await PassedAsync([.. foreign, .. Puts("a", 1)]));
        Assert.All(foreign, static put => Assert.Equal("etcd error: PermissionDenied", put.Exception!.InnerException!.Message));
    }

    [Fact]
    public async Task Embedding_application_is_limited_like_any_client()
    {
        Limit(new PrefixQuota("a/", KeysMax: 1, RateMax: 2));
        Task[] puts = [.. Enumerable.Range(0, 3).Select(key => _edge.Node.PutAsync(new PutRequest($"a/{key}", ""), Credentials.Internal).AsTask())];
        Assert.Equal(1, await PassedAsync(puts));
        Assert.Equal([EtcdError.PrefixQuotaExceeded, EtcdError.TooManyRequests], puts[1..].Select(static put => ((EtcdException)put.Exception!.InnerException!).Error));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(200, false)]
    [InlineData(200, true)]
    public async Task Key_that_is_rewritten_without_end_leaves_half_of_the_store_to_the_others_until_a_compaction(int concurrent, bool keepsValue)
    {
        Limit(new("a/"), new("a/k", BytesMax: 51_000), new("b/"));
        var large = new PutRequest("a/k", new byte[50_000]);
        await PassedAsync(Puts("a", 1, large));
        for (var sent = 0; sent < 600; sent += concurrent)
        {
            await PassedAsync(Puts("a", concurrent, keepsValue ? new PutRequest("a/k", "", IgnoreValue: true) : large));
        }

        Assert.InRange(_edge.Node.View.Size.LiveBytes, 0.33 * StoreBytes, 0.36 * StoreBytes);
        Assert.Equal(EtcdError.PrefixQuotaExceeded, (await Assert.ThrowsAsync<EtcdException>(() => Puts("a", 1, large)[0])).Error);
        Assert.Equal(10, await PassedAsync([.. Puts("b", 5, large with { Key = "b/k" }), .. Puts("a", 5, large with { Key = "a/other" })]));

        _edge.Store.Apply(new CompactionRequest(_edge.Store.Store.Revision));
        _edge.Store.Store.CompactSlice(int.MaxValue);
        _edge.CatchUp();
        Assert.Equal(1, await PassedAsync(Puts("a", 1, large)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task Tenant_may_write_the_same_history_whatever_its_neighbour_has_written(int putsOfNeighbour)
    {
        Limit(new("a/", BytesMax: 100_000), new("b/", BytesMax: 300_000));
        await RewriteAsync("a", putsOfNeighbour);

        // An eighth and three sixteenths of the store hold 26 older values. One more crosses the limit, and one is current.
        Assert.Equal(28, await RewriteAsync("b", 100));
        var refusal = await Assert.ThrowsAsync<EtcdException>(() => Puts("b", 1)[0]);
        Assert.StartsWith("prefix \"b/\" is limited to 1310720 bytes for its history", refusal.Reason, StringComparison.Ordinal);
        Assert.Equal(1, await PassedAsync([_edge.Node.DeleteRangeAsync(new("b/k"), As("b")).AsTask()]));
    }

    [Fact]
    public async Task History_in_a_store_that_other_keys_have_nearly_filled_leaves_a_third_of_the_rest()
    {
        await RewriteAsync("root", 75);
        var free = StoreBytes - _edge.Node.View.Size.LiveBytes;
        await RewriteAsync("a", 100);
        Assert.InRange(StoreBytes - _edge.Node.View.Size.LiveBytes, free / 3, free / 2);
        Assert.Equal(1, await RewriteAsync("b", 1));
    }

    [Fact]
    public async Task Small_share_admits_concurrent_puts_that_keep_a_value_and_a_put_that_is_larger_than_itself()
    {
        Limit([new("a/", BytesMax: 60_000), .. Enumerable.Range(0, 99).Select(static other => new PrefixQuota($"{other}/", BytesMax: 60_000))]);
        await PassedAsync(Puts("a", 1));
        Assert.Equal(20, await PassedAsync(Puts("a", 20, new PutRequest("a/k", "", IgnoreValue: true))));
        Assert.Equal(1, await RewriteAsync("a", 1));
        Assert.Equal(0, _edge.Node.View.Quotas.Find("a/")!.Meter.PendingKeptBytes);
    }

    [Fact]
    public async Task Puts_that_keep_a_value_which_is_still_pending_leave_half_of_the_store()
    {
        Limit(new PrefixQuota("a/", BytesMax: 51_000));
        await PassedAsync(Puts("a", 1));
        await PassedAsync([.. Puts("a", 1, new PutRequest("a/k", new byte[50_000])), .. Puts("a", 200, new PutRequest("a/k", "", IgnoreValue: true))]);
        Assert.InRange(_edge.Node.View.Size.LiveBytes, 100_000, 0.52 * StoreBytes);
    }

    [Fact]
    public async Task Locks_whose_bound_exceeds_the_free_space_wait_and_all_pass()
    {
        Limit(new("a/", BytesMax: 400_000), new("b/"));
        Task[] locks =
        [
            .. Enumerable.Range(0, 1000).Select(static key => new PutRequest($"a/{key}", "")).Select(
                put => _edge.Node.TxnAsync(new([], [put], [put with { IgnoreValue = true }]), As("a")).AsTask()),
        ];

        Assert.Equal(1, await PassedAsync(Puts("b", 1), entriesMax: 10));
        Assert.Equal(1000, await PassedAsync(locks));
    }

    [Fact]
    public async Task Puts_that_time_out_while_they_wait_for_admission_return_nothing()
    {
        var lost = Puts("a", 10, new PutRequest("a/k", "", IgnoreValue: true));
        Advance(Settings.RequestTimeout);
        Assert.Equal(0, await PassedAsync(lost, entriesMax: 0));
        Assert.Single(_proposed);
        Assert.Equal(0, _edge.Node.View.Quotas.Find("a/")!.Meter.PendingKeptBytes);
    }

    [Fact]
    public async Task Flood_of_alarm_listings_gets_no_user_refused()
    {
        var (listing, caller) = (new AlarmRequest(AlarmAction.Get, default, default), new Caller(CancellationToken.None));
        Task[] flood = [.. Enumerable.Range(0, 2 * Settings.PendingMax).Select(_ => _edge.Node.AlarmAsync(listing, caller).AsTask())];
        Assert.Equal(10, await PassedAsync(Puts("b", 10)));
        Assert.InRange(await PassedAsync(flood), 1, Settings.PendingMax);
    }

    [Fact]
    public async Task User_that_floods_the_queue_delays_another_by_one_window_and_only_it_is_refused()
    {
        var flood = Puts("a", 2 * Settings.PendingMax);
        var modest = Puts("b", 10);

        Assert.Equal(10, await PassedAsync(modest, entriesMax: TenantCharges.WindowWithQuotas + 20));
        Assert.Equal(Settings.PendingMax, await PassedAsync(flood));
    }

    [Fact]
    public async Task Sole_user_without_quotas_has_the_whole_queue_in_flight_and_leaves_room_for_the_others()
    {
        Limit();
        var flood = Puts("a", 2 * Settings.PendingMax);
        await PassedAsync([], entriesMax: 0);
        Assert.Equal(Settings.PendingMax, _proposed.Count);

        Assert.Equal(20, await PassedAsync([.. Puts("b", 10), .. Puts("root", 10)]));
        Assert.Equal(Settings.PendingMax, await PassedAsync(flood));
    }

    [Fact]
    public async Task Commands_that_time_out_or_are_abandoned_return_their_turns_and_bytes()
    {
        var lost = Puts("a", 1000);
        Advance(Settings.RequestTimeout);
        Assert.Equal(0, await PassedAsync(lost, entriesMax: 0));
        Assert.Equal(TenantCharges.WindowWithQuotas, _proposed.Count);
        _proposed.Clear();
        Task[] abandoned = [.. Enumerable.Range(0, 1000).Select(_ => _edge.Node.PutAsync(new PutRequest("a/k", ""), As("a").Until(new CancellationToken(canceled: true))).AsTask())];

        Assert.Equal(1000, await PassedAsync([.. abandoned, .. Puts("a", 1000)]));
        Assert.Equal(0, _edge.Node.View.Quotas.Accounts[0].Meter.PendingBytes);
    }

    [Fact]
    public async Task Large_requests_of_a_user_with_many_connections_take_turns_with_those_of_another()
    {
        foreach (var key in Enumerable.Range(0, 2000))
        {
            _edge.Store.Store.Put(new PutRequest($"{"ab"[key % 2]}/{key}", ""));
        }

        _edge.CatchUp();
        string[] users = [.. Enumerable.Repeat("a", EtcdNode.LargeReadsMax + 20), "b"];
        Task<OpResult>[] calls =
        [
            .. users.Select(user => _edge.Node.TxnAsync(
                new([], [new PutRequest($"{user}/k", ""), new RangeRequest { Key = $"{user}/", RangeEnd = $"{user}0" }], []), As(user), new Connection()).AsTask()),
        ];

        // Two run at once. Waiting for both keeps a slow thread from changing the order.
        for (var turn = 0; !_proposed.Any(static payload => CommandCodec.RequesterOf(payload)!.User == "b"); turn++)
        {
            Assert.InRange(turn, 0, 2);
            if (_proposed.TryDequeue(out var next))
            {
                Commit(next);
            }

            while (_proposed.Count < 2)
            {
                Receive();
            }
        }

        Assert.Equal(1, await PassedAsync([calls[^1]]));
    }

    [Fact]
    public void Reads_take_turns_only_while_many_wait()
    {
        var counters = new RequestCounters();
        var batcher = ActorOfAsTestActorRef<RequestBatcherActor>(RequestBatcherActor.Props(Settings, counters, 0));
        for (var read = 0; read <= Settings.PendingMax / 8; read++)
        {
            Assert.False(counters.HasReadBacklog);
            batcher.Tell(new AwaitRead(new PendingRead()));
        }

        Assert.True(counters.HasReadBacklog);
    }

    private static Credentials As(string user) => new(Token: null, user);

    private void Advance(TimeSpan time) => ((TestScheduler)Sys.Scheduler).Advance(time);

    private void Limit(params PrefixQuota[] quotas)
    {
        _edge.Store.Store.SetQuotas(quotas);
        _edge.CatchUp();
    }

    private Task[] Puts(string user, int count, PutRequest? request = null)
        => [.. Enumerable.Range(0, count).Select(_ => _edge.Node.PutAsync(request ?? new PutRequest($"{user}/k", ""), As(user)).AsTask())];

    private async Task<int> RewriteAsync(string user, int times)
    {
        var passed = 0;
        for (var sent = 0; sent < times; sent++)
        {
            passed += await PassedAsync(Puts(user, 1, new PutRequest($"{user}/k", new byte[50_000])));
        }

        return passed;
    }

    private void Receive() => _raft.ExpectMsg<Propose>().Payloads.ToList().ForEach(_proposed.Enqueue);

    private void Commit(ReadOnlyMemory<byte> payload)
    {
        _edge.Store.Apply(new LogEntry(_edge.Store.Index + 1, AppliedStore.Term, EntryKind.Command, payload));
        var batch = _edge.Store.Apply();
        _edge.CatchUp();
        _requests.Tell(new BatchApplied(batch.Index, batch.Outcomes));
    }

    /// <summary>Commits proposals in order, and counts the requests that succeeded.</summary>
    private async Task<int> PassedAsync(Task[] requests, int entriesMax = int.MaxValue)
    {
        while (_raft.HasMessages || (entriesMax > 0 && _proposed.Count > 0))
        {
            if (_raft.HasMessages)
            {
                Receive();
                continue;
            }

            Commit(_proposed.Dequeue());
            entriesMax--;
        }

        await Task.WhenAny(Task.WhenAll(requests)).WaitAsync(TimeSpan.FromSeconds(60));
        return requests.Count(static request => request.IsCompletedSuccessfully);
    }

    private sealed class Connection : IRemoteCaller
    {
        public SemaphoreSlim? Turns { get; } = new(EtcdNode.LargeReadsMax);

        public CancellationToken CancellationToken => default;
    }
}
