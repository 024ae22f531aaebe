using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Coordination;
using Akka.Discovery;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>The store as applications use it, whatever the back end. Each spec begins without keys.</summary>
/// <remarks>In a long run, each also begins after a compaction and a restart.</remarks>
public abstract partial class EtcdContract(ContractStore store) : IAsyncLifetime
{
    private Etcd Etcd => store.Instance.Etcd;

    [Fact]
    public async Task Keys_are_written_read_counted_and_deleted()
    {
        await Etcd.PutAsync("a/1", "one");
        await Etcd.PutAsync("a/2", "two");
        await Etcd.PutAsync(new byte[] { 0xff, 0xff }, new byte[] { 0, 1 });

        Assert.Null(await Etcd.GetAsync("a"));
        Assert.Equal(["one", "two"], (await Etcd.GetPrefixAsync("a/")).Select(static entry => entry.ToString()));
        Assert.Equal([0, 1], (await Etcd.RangeAsync(EtcdRange.Prefix(new byte[] { 0xff }))).Single().Value.ToArray());
        Assert.Equal(3, await Etcd.CountAsync(EtcdRange.All));
        Assert.True(await Etcd.DeleteAsync("a/1"));
        Assert.False(await Etcd.DeleteAsync("a/1"));
        Assert.Equal(1, await Etcd.DeleteRangeAsync(EtcdRange.Prefix("a/")));
    }

    [Fact]
    public async Task Refusals_are_reported_with_the_codes_of_etcd()
    {
        var many = Enumerable.Range(0, 129).Aggregate(Etcd.Transaction(), static (txn, number) => txn.ThenPut($"{number}", "1"));
        await RefusedAsync(EtcdError.LeaseNotFound, () => Etcd.PutAsync("a", "1", new LeaseId(99)));
        await RefusedAsync(EtcdError.EmptyKey, () => Etcd.PutAsync("", "1"));
        await RefusedAsync(EtcdError.EmptyKey, () => Etcd.GetAsync(""));
        await RefusedAsync(EtcdError.FutureRev, () => Etcd.RangeAsync("a", revision: long.MaxValue));
        await RefusedAsync(EtcdError.RequestTooLarge, () => Etcd.PutAsync("a", new byte[1600 * 1024]));
        await RefusedAsync(EtcdError.RequestTooLarge, () => Etcd.PutAsync("a", new byte[3 << 20]));
        await RefusedAsync(EtcdError.DuplicateKey, () => Etcd.Transaction().ThenPut("a", "1").ThenPut("a", "2").CommitAsync());
        await RefusedAsync(EtcdError.TooManyOps, () => many.CommitAsync());
        await RefusedAsync(EtcdError.KeyNotFound, () => Etcd.Transaction().Then(EmptyOp.Instance).CommitAsync());
        await RefusedAsync(EtcdError.LeaseTTLTooLarge, () => Etcd.GrantLeaseAsync(TimeSpan.MaxValue));
        await RefusedAsync(EtcdError.WatchCanceled, () => Etcd.WatchAsync(EtcdRange.Between("b", "a")).NextAsync());
        Assert.Equal(0, await Etcd.CountAsync(EtcdRange.All));
    }

    [Fact]
    public async Task Swap_writes_only_what_is_as_expected()
    {
        Assert.True(await Etcd.CompareAndSwapAsync("a", null, "1"));
        Assert.False(await Etcd.CompareAndSwapAsync("a", null, "2"));
        Assert.False(await Etcd.CompareAndSwapAsync("a", "2", "3"));
        Assert.True(await Etcd.CompareAndSwapAsync("a", "1", "2"));
        Assert.Equal("2", await Etcd.GetAsync("a"));
    }

    [Fact]
    public async Task Null_string_or_array_expects_a_missing_key_and_not_an_empty_value()
    {
        string? text = await Etcd.GetAsync("text");
        byte[]? array = null;
        Assert.False(await Etcd.CompareAndSwapAsync("text", "", "1"));
        Assert.False(await Etcd.CompareAndSwapAsync("array", Array.Empty<byte>(), "1"));
        foreach (var isMissing in new[] { true, false })
        {
            Assert.Equal(isMissing, await Etcd.CompareAndSwapAsync("text", text, ""));
            Assert.Equal(isMissing, await Etcd.CompareAndSwapAsync("array", array, ""));
            Assert.Equal(isMissing, (await Etcd.Transaction().IfValue("txn", text).ThenPut("txn", text).CommitAsync()).Succeeded);
        }

        Assert.True(await Etcd.CompareAndSwapAsync("txn", (await Etcd.GetAsync("txn"))?.Value, "1"));
    }

    [Fact]
    public async Task Null_prefix_bound_or_lock_name_is_rejected_instead_of_selecting_other_keys()
    {
        string? missing = await Etcd.GetAsync("tenant");
        Assert.Throws<ArgumentNullException>(() => EtcdRange.Prefix(missing));
        Assert.Throws<ArgumentNullException>(() => EtcdRange.Between("a", (byte[]?)null));
        await Assert.ThrowsAsync<ArgumentNullException>(() => Etcd.LockAsync(missing));
    }

    [Fact]
    public async Task Transaction_does_one_side_as_a_whole()
    {
        var transfer = Etcd.Transaction().IfValue("from", "1").ThenPut("from", "0").ThenPut("to", "1").ElseGet("from");
        var refused = await transfer.CommitAsync();
        Assert.False(refused.Succeeded);
        Assert.Empty(refused.Entries);

        await Etcd.PutAsync("from", "1");
        Assert.True((await transfer.CommitAsync()).Succeeded);
        Assert.Equal("0", Assert.Single((await transfer.CommitAsync()).Entries).ToString());
        Assert.Equal("1", await Etcd.GetAsync("to"));
    }

    [Fact]
    public async Task Request_that_is_cancelled_is_not_waited_for()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Etcd.LockAsync("l", cancellationToken: new CancellationToken(canceled: true)));
    }

    [Fact]
    public async Task Keys_go_with_a_lease_that_is_given_back()
    {
        var lease = await Etcd.GrantLeaseAsync(TimeSpan.FromSeconds(60));
        await Etcd.PutAsync("here", "yes", lease.Id);
        Assert.False(lease.Lost.IsCancellationRequested);

        await lease.DisposeAsync();
        Assert.Null(await Etcd.GetAsync("here"));
        Assert.True(lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Holder_hears_that_its_lease_was_revoked()
    {
        await using var lease = await Etcd.GrantLeaseAsync(TimeSpan.FromSeconds(2));
        await store.RevokeAsync(lease.Id);
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lease.Lost.Register(lost.SetResult);
        await lost.Task.WaitAsync(Application.WaitTimeout);
    }

    [Fact]
    public async Task Lock_goes_from_one_holder_to_the_next_who_came()
    {
        var first = await Etcd.LockAsync("job");
        var second = Etcd.LockAsync("job");
        await Poll.UntilAsync("the second one's key", Application.WaitTimeout, async () => await Etcd.CountAsync(EtcdRange.Prefix("job/")) == 2);
        var third = Etcd.LockAsync("job");
        await Poll.UntilAsync("the third one's key", Application.WaitTimeout, async () => await Etcd.CountAsync(EtcdRange.Prefix("job/")) == 3);
        Assert.False(second.IsCompleted);

        await first.DisposeAsync();
        await using (var next = await second.WaitAsync(Application.WaitTimeout))
        {
            Assert.False(third.IsCompleted);
            Assert.True((await Etcd.Transaction().IfExists(next.Key).ThenPut("done", "1").CommitAsync()).Succeeded);
        }

        await (await third.WaitAsync(Application.WaitTimeout)).DisposeAsync();
        Assert.Equal(0, await Etcd.CountAsync(EtcdRange.Prefix("job/")));
    }

    [Fact]
    public async Task Leaders_are_reported_one_after_the_other()
    {
        await using var leaders = Etcd.LeadersAsync("office").GetAsyncEnumerator();
        Assert.Null(await NextAsync(leaders));
        var first = await Etcd.CampaignAsync("office", "ann");
        Assert.Equal("ann", await NextAsync(leaders));
        await first.ProclaimAsync("anna");
        Assert.Equal("anna", await NextAsync(leaders));

        var second = Etcd.CampaignAsync("office", "bob");
        await Poll.UntilAsync("bob's key", Application.WaitTimeout, async () => await Etcd.CountAsync(EtcdRange.Prefix("office/")) == 2);
        await first.DisposeAsync();
        Assert.Equal("bob", await NextAsync(leaders));
        await (await second.WaitAsync(Application.WaitTimeout)).DisposeAsync();
    }

    [Fact]
    public async Task Infinite_time_to_live_is_refused()
    {
        var forever = Timeout.InfiniteTimeSpan;
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Etcd.LockAsync("forever", forever));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Etcd.TryLockAsync("forever", forever));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Etcd.GrantLeaseAsync(forever));
    }

    [Fact]
    public async Task Watch_sends_an_actor_every_change_after_the_call()
    {
        await Etcd.PutAsync("config/a", "0");
        var seen = new ConcurrentQueue<string>();
        var subscriber = store.Instance.System.ActorOf(Props.Create(() => new Subscriber(seen)));
        using var watch = Etcd.Watch("config/", prefix: true, subscriber: subscriber);
        await Etcd.PutAsync("config/a", "1");
        await Etcd.PutAsync("other", "1");
        await store.InterruptAsync();
        await Etcd.PutAsync("config/b", "2");
        await Etcd.DeleteAsync("config/a");
        await Poll.UntilAsync("the events", Application.WaitTimeout, () => Task.FromResult(seen.Count >= 3));
        Assert.Equal(["config/a = 1", "config/b = 2", "config/a deleted"], seen);
    }

    [Fact]
    public async Task Watch_delivers_a_revision_that_is_larger_than_a_message()
    {
        string[] keys = ["big/1", "big/2", "big/3", "big/4"];
        foreach (var key in keys)
        {
            await Etcd.PutAsync(key, new byte[1 << 20]);
        }

        var watch = Etcd.WatchAsync(EtcdRange.Prefix("big/"), new EtcdWatchOptions { WithPrevious = true });
        await Etcd.DeleteRangeAsync(EtcdRange.Prefix("big/"));
        await Etcd.PutAsync("big/end", "1");

        var events = await watch.Take(5).ToArrayAsync().AsTask().WaitAsync(Application.WaitTimeout);
        Assert.Equal([.. keys.Select(static key => $"{key} deleted"), "big/end = 1"], events.Select(static change => change.ToString()));
        Assert.All(events[..4], change => Assert.Equal((events[0].Revision, 1 << 20), (change.Revision, change.Previous!.Value.Length)));
    }

    [Fact]
    public async Task Watch_from_a_compacted_revision_says_so()
    {
        await Etcd.PutAsync("a", "1");
        var now = await Etcd.PutAsync("a", "2");
        await store.CompactAsync(now);
        var events = Etcd.WatchAsync("a", new EtcdWatchOptions { FromRevision = 1 });
        var lost = await Assert.ThrowsAsync<EtcdException>(async () => await events.GetAsyncEnumerator().MoveNextAsync());
        Assert.Equal(EtcdError.Compacted, lost.Error);
    }

    [Fact]
    public async Task List_then_watch_reads_all_pages_lists_again_after_a_compaction_and_keeps_revisions_whole()
    {
        foreach (var keys in Enumerable.Range(0, 600).Chunk(100))
        {
            await keys.Aggregate(Etcd.Transaction(), static (txn, number) => txn.ThenPut($"k/{number:000}", "1")).CommitAsync();
        }

        await using var updates = Etcd.ListAndWatchAsync(EtcdRange.Prefix("k/")).GetAsyncEnumerator();
        Assert.Equal((true, 600), await NextAsync());
        await Etcd.DeleteAsync("k/000");
        await store.CompactAsync(await Etcd.PutAsync("other", "1"));
        Assert.Equal((true, 599), await NextAsync());
        await Etcd.DeleteRangeAsync(EtcdRange.Prefix("k/"));
        Assert.Equal((false, 599), await NextAsync());

        async Task<(bool, int)> NextAsync()
        {
            Assert.True(await updates.MoveNextAsync().AsTask().WaitAsync(Application.WaitTimeout));
            return (updates.Current.IsListing, updates.Current.Events.Length);
        }
    }

    [Fact]
    public async Task Watch_includes_the_previous_value_on_request()
    {
        await Etcd.PutAsync("a", "1");
        await using var events = Etcd.WatchAsync("a", new EtcdWatchOptions { WithPrevious = true }).GetAsyncEnumerator();
        await Etcd.PutAsync("a", "2");
        Assert.True(await events.MoveNextAsync().AsTask().WaitAsync(Application.WaitTimeout));
        Assert.Equal("1", events.Current.Previous);
    }

    [Fact]
    public async Task Range_at_a_revision_reads_the_history_until_it_is_compacted()
    {
        var first = await Etcd.PutAsync("a", "1");
        await Etcd.PutAsync("b", "1");
        var last = await Etcd.PutAsync("a", "2");

        Assert.Equal(new EtcdEntry("a", "1", first, first, 1, default), Assert.Single(await Etcd.RangeAsync(EtcdRange.All, revision: first)));
        Assert.Equal(new EtcdEntry("a", "2", first, last, 2, default), Assert.Single(await Etcd.RangeAsync(EtcdRange.All, limit: 1)));
        await store.CompactAsync(last);
        await RefusedAsync(EtcdError.Compacted, () => Etcd.RangeAsync("a", revision: first));
    }

    [Fact]
    public async Task Coordination_lease_has_one_owner_at_a_time()
    {
        var provider = LeaseProvider.Get(store.Instance.System);
        var (ann, bob) = (provider.GetLease("job", "akka.etcd.coordination", "ann"), provider.GetLease("job", "akka.etcd.coordination", "bob"));

        Assert.True(await ann.Acquire());
        Assert.False(await bob.Acquire());
        Assert.True(await ann.Release());
        Assert.True(await bob.Acquire());
        Assert.True(await bob.Release());
    }

    [Fact]
    public async Task Discovery_finds_a_registered_instance()
    {
        var discovery = (EtcdServiceDiscovery)Akka.Discovery.Discovery.Get(store.Instance.System).LoadServiceDiscovery("etcd");
        await discovery.RegisterAsync("store", "a", new Akka.Discovery.ServiceDiscovery.ResolvedTarget("store.example", 2379));

        var found = Assert.Single((await discovery.Lookup("store", Application.WaitTimeout)).Addresses);

        Assert.Equal(("store.example", 2379), (found.Host, found.Port));
    }

    [Fact]
    public async Task Member_is_added_and_removed_by_calls_that_can_be_repeated()
    {
        var self = Assert.Single(await Etcd.MembersAsync());
        if (!store.ListsMembers)
        {
            Assert.Empty(self.PeerUrls);
            return;
        }

        var url = $"http://127.0.0.1:{FreePorts.Next()}";

        await RefusedAsync(EtcdError.MemberNotEnoughStarted, () => Etcd.AddMemberAsync("new", url));
        var cluster = await Etcd.AddMemberAsync("new", url, asLearner: true);

        Assert.Equal([$"default={self.PeerUrls[0]}", $"new={url}"], cluster.Split(',').Order(StringComparer.Ordinal));
        Assert.Equal(cluster, await Etcd.AddMemberAsync("new", url, asLearner: true));
        Assert.Equal([url], Assert.Single(await Etcd.MembersAsync(), static member => member.IsLearner).PeerUrls.AsEnumerable());
        await RefusedAsync(EtcdError.PeerURLExist, () => Etcd.AddMemberAsync("other", self.PeerUrls[0]));
        await RefusedAsync(EtcdError.MemberExist, () => Etcd.AddMemberAsync(self.Name, url));
        await Assert.ThrowsAsync<ArgumentException>(() => Etcd.AddMemberAsync("other", "127.0.0.1:2380"));
        await Assert.ThrowsAsync<ArgumentException>(() => Etcd.AddMemberAsync("a=b", url));
        Assert.Contains(url, (await Assert.ThrowsAsync<ArgumentException>(() => Etcd.RemoveMemberAsync("new"))).Message, StringComparison.Ordinal);
        Assert.True(await Etcd.RemoveMemberAsync(url));
        Assert.False(await Etcd.RemoveMemberAsync(url));
        await RefusedAsync(EtcdError.MemberNotEnoughStarted, () => Etcd.RemoveMemberAsync(self.Name));
        Assert.Equal(self.Id, Assert.Single(await Etcd.MembersAsync()).Id);
    }

    [Fact]
    public Task Store_that_serves_is_healthy()
        => Poll.UntilAsync("health", Application.WaitTimeout, () => Task.FromResult(Etcd.Health == new EtcdHealth(IsHealthy: true, string.Empty)));

    [Fact]
    public async Task Requests_have_spans_under_the_callers()
    {
        using var caller = new Activity("caller").Start();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == EtcdTelemetry.ActivitySourceName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await Etcd.PutAsync("secret", "1");
        await RefusedAsync(EtcdError.EmptyKey, () => Etcd.GetAsync(""));
        await using (await Etcd.LockAsync("job", TimeSpan.FromHours(1)))
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => Etcd.LockAsync("job", cancellationToken: new(canceled: true)));
        }

        Activity[] own = [.. spans.Where(span => span.ParentSpanId == caller.SpanId)];
        Assert.Equal(
            ["put Unset ", "range Error EmptyKey", "campaign Unset ", "campaign Unset ", "lease_revoke Unset "],
            own.Select(static span => $"{span.OperationName} {span.Status} {span.GetTagItem("error.type")}"));
        Assert.All(own, span => Assert.Equal(store.Backend, span.GetTagItem("actoretcd.backend")));
        var server = store.Backend == "remote" ? "127.0.0.1" : Environment.MachineName;
        Assert.All(own, span => Assert.Equal(server, span.GetTagItem("server.address")));
        Assert.Equal("EmptyKey", own[1].StatusDescription);
        Assert.DoesNotContain(own[0].Tags, static tag => tag.Value == "secret");
    }

    [Fact]
    public async Task Requests_and_watches_are_measured()
    {
        var seen = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Meter.Name == EtcdTelemetry.MeterName)
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Keep(instrument, tags.ToArray(), string.Empty));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Keep(instrument, tags.ToArray(), $"{value}"));
        listener.Start();

        var watch = Etcd.WatchAsync("a");
        await Etcd.PutAsync("a", "1");
        await RefusedAsync(EtcdError.EmptyKey, () => Etcd.DeleteAsync(""));
        await watch.NextAsync();

        string[] expected =
        [
            "db.client.operation.duration put", "db.client.operation.duration deleteEmptyKey",
            "actoretcd.client.watches 1", "actoretcd.client.watch.events 1", "actoretcd.client.watches -1",
        ];
        Assert.Empty(expected.Except(seen));

        void Keep(Instrument instrument, KeyValuePair<string, object?>[] tags, string value)
        {
            var byName = tags.ToDictionary();
            if (Equals(byName["actoretcd.actor_system"], store.Instance.System.Name))
            {
                seen.Enqueue($"{instrument.Name} {value}{byName.GetValueOrDefault("db.operation.name")}{byName.GetValueOrDefault("error.type")}");
            }
        }
    }

    public async Task InitializeAsync()
    {
        await Etcd.DeleteRangeAsync(EtcdRange.All);
        if (SpecEnvironment.Length(brief: 0, full: 1) > 0)
        {
            await CompactAndRestartAsync();
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;

    internal static async Task<EtcdException> RefusedAsync(EtcdError expected, Func<Task> request)
    {
        var refusal = await Assert.ThrowsAsync<EtcdException>(request);
        Assert.True(expected == refusal.Error, $"expected {expected}, got {refusal.Message}");
        return refusal;
    }

    private static async Task<string?> NextAsync(IAsyncEnumerator<EtcdEntry?> leaders)
    {
        Assert.True(await leaders.MoveNextAsync().AsTask().WaitAsync(Application.WaitTimeout));
        return leaders.Current;
    }

    private sealed class Subscriber(ConcurrentQueue<string> seen) : UntypedActor
    {
        protected override void OnReceive(object message) => seen.Enqueue(message.ToString()!);
    }
}

public sealed class EtcdContractOfEmbeddedNodeSpec(ContractStore.Embedded store) : EtcdContract(store), IClassFixture<ContractStore.Embedded>;
