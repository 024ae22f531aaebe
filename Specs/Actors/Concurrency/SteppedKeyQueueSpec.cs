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
        _store.Apply(AppliedStore.Put("job/a", "old"), AppliedStore.Put("job/a", "current"));

        Assert.Equal(["current", "next"], await ObserveAsync([AppliedStore.Put("job/a", "next")]));
    }

    [Fact]
    public async Task Observer_is_told_of_each_value_of_the_leader_although_a_waiter_leaves()
    {
        var values = await ObserveAsync(
        [
            AppliedStore.Put("job/a", "1"),
            AppliedStore.Put("job/b", "waiter"),
            AppliedStore.Delete("job/b"),
            AppliedStore.Put("job/a", "2"),
            AppliedStore.Put("job/a", "3"),
        ]);

        Assert.Equal([NoLeader, "1", "2", "3"], values);
    }

    [Fact]
    public async Task Observer_whose_watch_ends_is_not_told_of_the_same_leader_again()
    {
        _store.Apply(AppliedStore.Put("job/a", "1"));

        Assert.Equal(["1"], await ObserveAsync([AppliedStore.Put("other", "v")]));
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

        /// <summary>The next watch ends after these writes. A watch without any is cancelled.</summary>
        public RaftCommand[]? DuringWatch { get; set; }

        public OpResult Apply(params RaftCommand[] commands)
        {
            var batch = _applied.Apply(commands);
            _history.AddRange(WatchEvents.OfBatch(batch.Changes, static () => long.MaxValue)!.Value);
            return batch.Outcomes[^1].Result!;
        }

        public Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken)
            => Task.FromResult(_applied.Store.View.Range(request));

        public Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken)
        {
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
            => Task.FromResult((LeaseGrantResult)Apply(new LeaseGrantRequest(new LeaseId(7), ttlSeconds)));

        public Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
            => Task.FromException<long>(new TimeoutException());

        public Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
