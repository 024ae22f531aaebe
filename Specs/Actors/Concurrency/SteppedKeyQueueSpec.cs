using System.Text;
using ActorEtcd.Concurrency;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Actors.Concurrency;

/// <summary>A queue over a store in which the spec decides what happens between two requests.</summary>
public sealed class SteppedKeyQueueSpec
{
    private const string NoLeader = "";

    private readonly SteppedStore _store = new();

    public SteppedKeyQueueSpec() => _store.Apply(
        [.. new long[] { 0xa, 0xb, 0x1f, -0x1f }.Select(static id => new LeaseGrantRequest(new LeaseId(id), 600))]);

    private KeyQueue Queue => new(_store, "job");

    [Theory]
    [InlineData("job/1f", 0x1f, 1, true)]
    [InlineData("job/-1f", -0x1f, 1, true)]
    [InlineData("job/ffffffffffffffe1", -0x1f, 1, true)]
    [InlineData("job/000000000000001F", 0x1f, 1, true)]
    [InlineData("job/31", 0x1f, 1, true)]
    [InlineData("job/1f", 0xa, 2, true)]
    [InlineData("job/1f", 0xa, 1, false)]
    [InlineData("job/1f", 0, 2, false)]
    [InlineData("job/694d7a1c2e5b3f01", 0, 2, true)]
    [InlineData("job/694d7a1c2e5b3f01", 0, 1, false)]
    [InlineData("job/1799500000", 0, 2, false)]
    [InlineData("job/0", 0, 1, false)]
    [InlineData("job/", 0x1f, 2, false)]
    [InlineData("job/last", 0x1f, 2, false)]
    [InlineData("job/1/1f", 0x1f, 2, false)]
    public async Task Key_holds_the_lock_only_if_it_is_named_after_a_lease(
        string key, long lease, int writes, bool holds)
    {
        _store.Apply([.. Enumerable.Repeat(AppliedStore.Put(key, "v", lease), writes)]);

        Assert.Equal(holds, !(await Queue.LeaderAsync(CancellationToken.None)).Kvs.IsEmpty);
        Assert.Equal(holds, await TryAcquireAsync() is null);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0xa, false)]
    public async Task Key_written_without_a_lease_stays_its_holders_and_goes_at_the_release(long lease, bool isKept)
    {
        _store.NextLease = 0x694d7a1c2e5b3f01;
        var options = new SessionOptions(TimeProvider.System);
        var session = await Session.OpenAsync(_store, TimeSpan.FromMinutes(10), options, CancellationToken.None);
        var claim = (await Queue.AcquireAsync(session, "holder", CancellationToken.None))!;
        _store.Apply(AppliedStore.Put(claim.Key.ToString(), "information", lease));

        Assert.Equal(isKept, await claim.ConfirmAsync(CancellationToken.None) is not null);
        await session.DisposeAsync();
        Assert.Equal(isKept, (await Queue.LeaderAsync(CancellationToken.None)).Kvs.IsEmpty);
    }

    [Fact]
    public async Task Contenders_keep_their_order_among_pages_of_data_despite_a_compaction()
    {
        var data = Enumerable.Range(0, 600).Select(static number => AppliedStore.Put($"job/a{number}", "data"));
        _store.Apply([.. data, Contender(0xb, "first"), Contender(0xa, "second"), AppliedStore.Put("job/z", "data")]);
        var (claim, isFirst) = await Queue.JoinAsync(new LeaseId(0x1f), value: null, CancellationToken.None);
        _store.IsCompactedOnce = true;

        var leader = await Queue.LeaderAsync(CancellationToken.None);
        _store.DuringWatch = [AppliedStore.Delete("job/a")];
        await Assert.ThrowsAsync<OperationCanceledException>(
            () => Queue.WaitForTurnAsync(claim, CancellationToken.None));
        _store.Apply(AppliedStore.Delete("job/b"));

        Assert.False(isFirst);
        Assert.Equal("first", Encoding.UTF8.GetString(KeyValue.Parse(leader.Kvs[0].Span).Value));
        Assert.Equal(["job/a", "job/b"], _store.Watched);
        Assert.NotNull(await Queue.WaitForTurnAsync(claim, CancellationToken.None));
    }

    [Theory]
    [InlineData(0xa, 0xb)]
    [InlineData(0xb, 0xa)]
    public async Task Only_the_oldest_key_is_first_at_its_join_and_at_a_repetition(long older, long newer)
    {
        List<bool> areFirst = [];
        foreach (var lease in new[] { older, newer, newer, older })
        {
            areFirst.Add((await Queue.JoinAsync(new LeaseId(lease), value: null, CancellationToken.None)).IsFirst);
        }

        Assert.Equal([true, false, false, true], areFirst);
    }

    [Fact]
    public async Task Waiter_in_a_short_queue_needs_one_watch_and_one_read()
    {
        _store.Apply(Contender(0xb, "first"), Contender(0xa, "second"));
        var (claim, _) = await Queue.JoinAsync(new LeaseId(0x1f), value: null, CancellationToken.None);
        _store.DuringWatch = [AppliedStore.Delete("job/b"), AppliedStore.Delete("job/a"), Contender(0xb, "later")];

        Assert.NotNull(await Queue.WaitForTurnAsync(claim, CancellationToken.None));
        Assert.Equal(["job/a"], _store.Watched);
        Assert.Equal(1, _store.Reads);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Waiter_whose_predecessor_leaves_waits_for_the_holder(bool losesKey)
    {
        _store.Apply(Contender(0xb, "holder"), Contender(0xa, "waiter"));
        var (claim, _) = await Queue.JoinAsync(new LeaseId(0x1f), value: null, CancellationToken.None);
        _store.DuringWatch = [AppliedStore.Delete("job/a"), AppliedStore.Delete(losesKey ? "job/1f" : "other")];

        await Assert.ThrowsAsync<OperationCanceledException>(
            () => Queue.WaitForTurnAsync(claim, CancellationToken.None));

        Assert.Equal(["job/a", "job/b"], _store.Watched);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Waiter_whose_key_was_created_again_or_got_another_lease_is_not_first(bool isCreatedAgain)
    {
        _store.Apply(Contender(0xa, "holder"));
        var (claim, _) = await Queue.JoinAsync(new LeaseId(0x1f), value: null, CancellationToken.None);
        _store.DuringWatch =
        [
            AppliedStore.Delete(isCreatedAgain ? "job/1f" : "other"),
            AppliedStore.Put("job/1f", "v", isCreatedAgain ? 0x1f : 0xb),
            AppliedStore.Delete("job/a"),
        ];

        Assert.Null(await Queue.WaitForTurnAsync(claim, CancellationToken.None));
    }

    [Fact]
    public async Task Holder_watches_only_after_a_delay_and_learns_of_a_deletion_during_it()
    {
        var time = new FakeTimeProvider();
        await using var session = await Session.OpenAsync(
            _store, TimeSpan.FromSeconds(30), new(time), CancellationToken.None);
        var claim = (await Queue.AcquireAsync(session, Bytes.Empty, CancellationToken.None))!;
        _store.Apply(AppliedStore.Delete(claim.Key.ToString()));
        _store.DuringWatch = [AppliedStore.Put("other", "v")];
        Assert.Empty(_store.Watched);

        time.Advance(Claim.WatchDelay);

        await session.WhenEndedAsync().WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(SessionState.Revoked, session.State);
    }

    [Fact]
    public async Task Attempt_beside_data_is_refused_if_a_contender_joins_after_its_reads()
    {
        _store.Apply(AppliedStore.Put("job/last", "data"));
        _store.Responding = () => _store.Requesting = () => _store.Apply(Contender(0xa, "rival"));

        Assert.Null(await TryAcquireAsync());
    }

    [Fact]
    public async Task Clean_up_spares_a_key_that_has_only_data_before_it_by_the_time_it_arrives()
    {
        _store.Apply(AppliedStore.Put("job/last", "data"), Contender(0xa, "holder"));
        var (claim, _) = await Queue.JoinAsync(new LeaseId(0xb), value: null, CancellationToken.None);
        _store.Requesting = () => _store.Apply(AppliedStore.Delete("job/a"));

        await Queue.LeaveAsync(claim, evenIfFirst: false, CancellationToken.None);

        Assert.NotNull(await claim.ConfirmAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Observer_is_told_neither_of_data_nor_of_the_leader_of_another_election()
    {
        _store.Apply(AppliedStore.Put("job/last", "data"));

        var values = await ObserveAsync(
            [AppliedStore.Put("job/next", "data"), AppliedStore.Put("job/1/b", "other", 0xb), Contender(0xa, "1")]);

        Assert.Equal([NoLeader, "1"], values);
    }

    [Fact]
    public async Task Lock_that_is_granted_after_the_deadline_of_its_session_is_not_held()
    {
        var (time, ttl) = (new FakeTimeProvider(), TimeSpan.FromSeconds(30));
        await using var session = await Session.OpenAsync(_store, ttl, new(time), CancellationToken.None);
        _store.Responding = () => time.Advance(ttl);

        Assert.Null(await new KeyQueue(_store, "job").AcquireAsync(session, Bytes.Empty, CancellationToken.None));
    }

    [Fact]
    public async Task Observer_is_not_told_of_a_value_from_before_it_began()
    {
        _store.Apply(Contender(0xa, "old"), Contender(0xa, "current"));

        Assert.Equal(["current", "next"], await ObserveAsync([Contender(0xa, "next")]));
    }

    [Fact]
    public async Task Observer_is_told_of_each_value_of_the_leader_although_a_waiter_leaves()
    {
        var values = await ObserveAsync(
        [
            Contender(0xa, "1"),
            Contender(0xb, "waiter"),
            AppliedStore.Delete("job/b"),
            Contender(0xa, "2"),
            Contender(0xa, "3"),
        ]);

        Assert.Equal([NoLeader, "1", "2", "3"], values);
    }

    [Fact]
    public async Task Observer_whose_watch_ends_is_not_told_of_the_same_leader_again()
    {
        _store.Apply(Contender(0xa, "1"));

        Assert.Equal(["1"], await ObserveAsync([AppliedStore.Put("other", "v")]));
    }

    private static PutRequest Contender(long lease, string value) => AppliedStore.Put($"job/{lease:x}", value, lease);

    private async Task<Claim?> TryAcquireAsync()
    {
        await using var session = await Session.OpenAsync(
            _store, TimeSpan.FromSeconds(30), new(new FakeTimeProvider()), CancellationToken.None);
        return await Queue.TryAcquireAsync(session, CancellationToken.None);
    }

    /// <returns>The values that are reported, if these writes come during the first watch.</returns>
    private async Task<List<string>> ObserveAsync(RaftCommand[] writes)
    {
        List<string> values = [];
        _store.DuringWatch = writes;
        await Assert.ThrowsAsync<OperationCanceledException>(
            () => new KeyQueue(_store, "job").ObserveAsync(Report, CancellationToken.None));
        return values;

        ValueTask Report(long revision, Bytes leader)
        {
            values.Add(leader.IsEmpty ? NoLeader : Encoding.UTF8.GetString(KeyValue.Parse(leader.Span).Value));
            return ValueTask.CompletedTask;
        }
    }

    private sealed class SteppedStore : IKeyStore, ILeaseStore
    {
        private readonly AppliedStore _applied = new();
        private readonly List<WatchEvent> _history = [];

        /// <summary>Runs between a transaction and its response.</summary>
        public Action? Responding { get; set; }

        /// <summary>Runs before a transaction.</summary>
        public Action? Requesting { get; set; }

        /// <summary>Whether the next read at a given revision is refused.</summary>
        public bool IsCompactedOnce { get; set; }

        public long NextLease { get; set; } = 7;

        public int Reads { get; private set; }

        public List<string> Watched { get; } = [];

        /// <summary>The next watch ends after these writes. A watch without any is cancelled.</summary>
        public RaftCommand[]? DuringWatch { get; set; }

        public OpResult Apply(params RaftCommand[] commands)
        {
            var batch = _applied.Apply(commands);
            _history.AddRange(WatchEvents.ByKey(batch.Changes).Select(WatchEvents.Of));
            return batch.Outcomes[^1].Result!;
        }

        public Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken)
        {
            Reads++;
            if (request.Revision > 0 && IsCompactedOnce)
            {
                IsCompactedOnce = false;
                throw new EtcdException(EtcdError.Compacted);
            }

            return Task.FromResult(_applied.Store.View.Range(request));
        }

        public Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken)
        {
            Requesting?.Invoke();
            var result = (TxnResult)Apply(request);
            Responding?.Invoke();
            return Task.FromResult(result);
        }

        public async Task WatchUntilAsync(
            WatchRange range,
            long fromRevision,
            Func<WatchEvent, ValueTask<bool>> handler,
            CancellationToken cancellationToken)
        {
            Watched.Add(range.Start.ToString());
            Apply(DuringWatch ?? throw new OperationCanceledException());
            DuringWatch = null;
            foreach (var change in _history.Where(past => past.Revision >= fromRevision))
            {
                if (range.Contains(change.Key.Span) && await handler(change))
                {
                    return;
                }
            }
        }

        public Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
            => Task.FromResult((LeaseGrantResult)Apply(new LeaseGrantRequest(new LeaseId(NextLease), ttlSeconds)));

        public Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
            => Task.FromException<long>(new TimeoutException());

        public Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
