using ActorEtcd.Client;
using ActorEtcd.Host.Member.AkkaPersistence;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>Writes and queries of two nodes, with lost responses, delayed requests and compactions.</summary>
public sealed class JournalFaultSpec : IClassFixture<EmbeddedFixture>
{
    private readonly EmbeddedFixture _fixture;
    private readonly FaultyStore _here;
    private readonly FaultyStore _there;

    public JournalFaultSpec(EmbeddedFixture fixture)
    {
        _fixture = fixture;
        _here = new FaultyStore(fixture.System, FaultyStore.NewSettings());
        _there = new FaultyStore(fixture.System, _here.Settings);
    }

    [Fact]
    public async Task Write_whose_response_is_lost_succeeds_and_is_stored_once()
    {
        _here.LoseResponses();
        await _here.WriteAsync(Atomic("p", 1, Tag("a", "t")));
        await _here.WriteAsync(Atomic("p", 2, Tag("b", "t"), "c"));
        await _here.WriteAsync(Atomic("p", 4, "d"));
        await _here.DeleteAsync("p", to: 1, highest: 4);
        Assert.Equal("b c d", await _there.EventsAsync("p"));
        Assert.Equal(["b"], (await TaggedAsync("t")).Select(_there.Text));
    }

    [Theory]
    [InlineData(false, "late")]
    [InlineData(true, "")]
    public async Task Write_that_failed_and_arrives_late_is_applied_only_before_a_recovery(bool recovers, string expected)
    {
        var shortTimeout = new FaultyStore(_fixture.System, _here.Settings with { Timeout = TimeSpan.FromMilliseconds(10) });
        var delayed = new TaskCompletionSource<EtcdTransaction>();
        shortTimeout.Send = transaction =>
        {
            delayed.TrySetResult(transaction);
            return new TaskCompletionSource<EtcdTransactionResult>().Task;
        };
        var failure = await Assert.ThrowsAsync<TimeoutException>(() => shortTimeout.WriteAsync(Atomic("p", 1, "late")));
        Assert.Contains("quorum", failure.Message, StringComparison.Ordinal);

        Assert.Equal(0, recovers ? await _there.RecoverAsync("p") : 0);
        await FaultyStore.Deliver(await delayed.Task);
        Assert.Equal(expected, await _there.EventsAsync("p"));
    }

    [Theory]
    [InlineData(true, "a b")]
    [InlineData(false, "a")]
    public async Task Write_overtaken_by_a_recovery_is_sent_again_only_if_its_actor_runs(bool isWriterAlive, string expected)
    {
        await _here.WriteAsync(Atomic("p", 1, "a"));
        _here.Send = async _ =>
        {
            _here.Send = FaultyStore.Deliver;
            await _there.RecoverAsync("p");
            throw new EtcdException(EtcdError.LeaderChanged);
        };
        Assert.Equal(isWriterAlive, await Record.ExceptionAsync(() => _here.WriteAsync(Atomic("p", 2, "b"), isWriterAlive)) is null);
        Assert.Equal(expected, await _there.EventsAsync("p"));
    }

    [Fact]
    public async Task Recovery_whose_fence_does_not_fit_in_the_store_reads_the_head()
    {
        await _there.WriteAsync(Atomic("p", 1, "a", "b"));
        _here.Send = _ =>
        {
            _here.Send = FaultyStore.Deliver;
            throw new EtcdException(EtcdError.NoSpace);
        };
        Assert.Equal(2, await _here.RecoverAsync("p"));
    }

    [Fact]
    public async Task Writes_that_wait_share_a_transaction_and_a_conflict_fails_only_its_own()
    {
        await _there.WriteAsync(Atomic("7", 1, "first"));
        var store = new FaultyStore(_fixture.System, _here.Settings with { RequestBytesMax = 1 << 20 });
        var open = new TaskCompletionSource();
        store.Send = async transaction =>
        {
            await open.Task;
            return await FaultyStore.Deliver(transaction);
        };
        var writes = Enumerable.Range(0, 200).Select(number => Record.ExceptionAsync(() => store.WriteAsync(Atomic($"{number}", 1, "a")))).ToArray();
        open.SetResult();
        Assert.Equal([7], (await Task.WhenAll(writes)).Index().Where(static found => found.Item is not null).Select(static found => found.Index));
        Assert.InRange(store.Results.Count, 2, 3);
    }

    [Fact]
    public async Task Replay_reads_pages_of_bounded_size_through_compactions()
    {
        string[] events = [.. Enumerable.Range(0, 12).Select(static number => new string((char)('a' + number), number % 3 == 0 ? 12_000 : 3000))];
        foreach (var (index, text) in events.Index())
        {
            await _there.WriteAsync(Atomic("p", index + 1, text));
        }

        _here.Send = async transaction =>
        {
            await _there.CompactAsync();
            return await FaultyStore.Deliver(transaction);
        };
        Assert.Equal(string.Join(' ', events), await _here.EventsAsync("p"));
        Assert.InRange(_here.Results.Max(static result => result.Entries.Sum(static entry => entry.Value.Length)), 12_000, _here.Settings.RequestBytesMax);
    }

    [Theory]
    [InlineData("ids")]
    [InlineData("id")]
    [InlineData("tag")]
    [InlineData("all")]
    public async Task Live_query_has_no_gap_or_duplicate_after_a_compaction_and_an_outage(string kind)
    {
        var written = 0;
        await WriteAsync();
        var watches = 0;
        _here.BeforeWatch = async () =>
        {
            await WriteAsync();
            await (++watches switch
            {
                1 => _there.CompactAsync(),
                2 => throw new EtcdException(EtcdError.Stopped),
                _ => WriteAsync(),
            });
        };

        var live = new EventQueries(_here, isLive: true);
        var results = kind switch
        {
            "ids" => live.IdsAsync(),
            "id" => live.ByIdAsync("p", 1, long.MaxValue).Select(_here.Text),
            "all" => live.AllAsync(after: 0).Select(_here.Text),
            _ => live.ByTagAsync("t", after: 0).Select(_here.Text),
        };
        Assert.Equal(new[] { "1", "2", "3", "4", "5" }, await results.Take(5).ToArrayAsync().AsTask().WaitAsync(PluginFixture.WaitTimeout));
        Assert.Equal(3, watches);

        Task WriteAsync() => _there.WriteAsync(Atomic(kind == "ids" ? $"{++written}" : "p", kind == "ids" ? 1 : ++written, Tag($"{written}", "t")));
    }

    [Fact]
    public async Task Current_queries_leave_out_what_is_written_after_their_start()
    {
        await _there.WriteAsync(Atomic("p", 1, Tag("a", "t")));
        var next = 1;
        _here.Send = async transaction =>
        {
            var result = await FaultyStore.Deliver(transaction);
            await _there.WriteAsync(Atomic("p", ++next, Tag("late", "t")));
            await _there.WriteAsync(Atomic($"{next}", 1, "late"));
            return result;
        };
        var current = new EventQueries(_here, isLive: false);
        Assert.Equal(new[] { "p" }, await current.IdsAsync().ToArrayAsync());
        Assert.Equal(next, await current.ByTagAsync("t", after: 0).CountAsync());
        Assert.Equal(next, await current.ByIdAsync("p", 1, long.MaxValue).CountAsync());
        Assert.Equal((2 * next) - 1, await current.AllAsync(after: 0).CountAsync());
    }

    [Fact]
    public async Task All_events_resumed_within_a_transaction_skips_nothing_after_deletions()
    {
        var open = new TaskCompletionSource();
        _here.Send = async transaction =>
        {
            await open.Task;
            return await FaultyStore.Deliver(transaction);
        };
        var writes = Task.WhenAll(Enumerable.Range(0, 6).Select(id => _here.WriteAsync(Atomic($"{id}", 1, $"{id}a", $"{id}b"))).ToArray());
        open.SetResult();
        await writes;
        var queries = new EventQueries(_there, isLive: false);
        var all = await queries.AllAsync(after: 0).ToArrayAsync();
        Assert.InRange(all.DistinctBy(static found => found.Offset / TagOffsets.Positions).Count(), 1, 2);

        await _there.DeleteAsync("1", to: 2, highest: 2);
        await _there.DeleteAsync("2", to: 1, highest: 2);
        Assert.Equal("3b 4a 4b 5a 5b", await ResumeAsync());

        await _there.DeleteAsync("4", to: 2, highest: 2);
        Assert.EndsWith("3b 5a 5b", await ResumeAsync(), StringComparison.Ordinal);

        async Task<string> ResumeAsync() => string.Join(' ', await queries.AllAsync(all[6].Offset).Select(_there.Text).ToArrayAsync());
    }

    [Fact]
    public async Task Purge_beside_a_running_writer_fails_and_keeps_the_events()
    {
        var next = 0;
        _here.Send = async transaction =>
        {
            await _there.WriteAsync(Atomic("p", ++next, "a"));
            return await FaultyStore.Deliver(transaction);
        };
        await Assert.ThrowsAsync<InvalidOperationException>(() => new EventLog(_here).PurgeAsync("p", snapshots: null, CancellationToken.None));
        Assert.Equal(next, (await _there.EventsAsync("p")).Split(' ').Length);

        _here.LoseResponses();
        await new EventLog(_here).PurgeAsync("p", snapshots: null, CancellationToken.None);
        Assert.Equal(0, await _there.RecoverAsync("p"));
    }

    [Fact]
    public async Task Tag_order_holds_across_buckets_and_a_resumed_query_skips_the_older_ones()
    {
        // Ids sort against the order of the writes. The other traffic ends each bucket, and the writers learn of that at different times.
        var expected = new List<string>();
        for (var round = 0; round < 3; round++)
        {
            for (var step = 0; step < 6; step++)
            {
                expected.Add($"{99 - expected.Count}");
                await (step % 2 == 0 ? _here : _there).WriteAsync(Atomic(expected[^1], 1, Tag(expected[^1], "t")));
            }

            await Task.WhenAll(Enumerable.Range(0, (int)TagOffsets.BucketRevisions * (1 + round)).Select(_ => Etcd.Get(_fixture.System).PutAsync("other", "")));
        }

        var all = await TaggedAsync("t");
        Assert.Equal(expected, all.Select(_there.Text));
        foreach (var (index, found) in all.Index())
        {
            Assert.Equal(expected[(index + 1)..], (await TaggedAsync("t", found.Offset)).Select(_there.Text));
        }

        _there.Results.Clear();
        await TaggedAsync("t", all[^1].Offset);
        Assert.InRange(_there.Results.Sum(static result => result.Entries.Count()), 2, 6);
    }

    [Fact]
    public async Task Offset_that_was_saved_before_a_restore_lies_below_the_events_after_it()
    {
        // Another prefix stands for the history that the restore loses, and other traffic for the bump of the revision.
        var lost = new FaultyStore(_fixture.System, FaultyStore.NewSettings());
        await _here.WriteAsync(Atomic("p", 1, Tag("restored", "t")));
        await BumpAsync();
        await lost.RecoverAsync("p");
        await lost.WriteAsync(Atomic("p", 1, Tag("lost", "t")));
        await lost.WriteAsync(Atomic("p", 2, Tag("lost", "t")));
        var saved = await new EventQueries(lost, isLive: false).ByTagAsync("t", after: 0).LastAsync();
        await BumpAsync();

        await _here.RecoverAsync("p");
        await _here.WriteAsync(Atomic("p", 2, Tag("new", "t")));

        Assert.Equal(["new"], (await TaggedAsync("t", saved.Offset)).Select(_there.Text));

        Task BumpAsync() => Task.WhenAll(Enumerable.Range(0, 3 * (int)TagOffsets.BucketRevisions).Select(_ => Etcd.Get(_fixture.System).PutAsync("other", "")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Live_query_beside_concurrent_writers_sees_every_event_in_one_order(bool byTag)
    {
        var live = Read(new EventQueries(_here, isLive: true)).Take(600).ToArrayAsync().AsTask();
        await Task.WhenAll(Enumerable.Range(0, 30).Select(async actor =>
        {
            var node = actor % 2 == 0 ? _there : new FaultyStore(_fixture.System, _here.Settings);
            for (var number = 1; number <= 20; number++)
            {
                await node.WriteAsync(Atomic($"{actor}", number, Tag("e", "t")));
            }
        }));

        var seen = await live.WaitAsync(PluginFixture.WaitTimeout);
        var stored = await Read(new EventQueries(_there, isLive: false)).ToArrayAsync();
        Assert.Equal(stored.Select(static found => (found.Offset, found.PersistenceId)), seen.Select(static found => (found.Offset, found.PersistenceId)));
        Assert.All(seen.GroupBy(static found => found.PersistenceId), static events => Assert.Equal(Enumerable.Range(1, 20), events.Select(static found => (int)found.SequenceNr)));

        IAsyncEnumerable<FoundEvent> Read(EventQueries queries) => byTag ? queries.ByTagAsync("t", after: 0) : queries.AllAsync(after: 0);
    }

    private async Task<FoundEvent[]> TaggedAsync(string tag, long after = 0) => await new EventQueries(_there, isLive: false).ByTagAsync(tag, after).ToArrayAsync();
}
