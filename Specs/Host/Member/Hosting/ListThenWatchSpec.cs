using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Host.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Streams;
using Akka.Streams.Dsl;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

public sealed class ListThenWatchSpec : IAsyncLifetime, IDisposable
{
    private static readonly EtcdRange Keys = EtcdRange.Prefix("k/");

    private readonly TempDir _data = new();
    private readonly Application _application;

    public ListThenWatchSpec() => _application = Application.Start(_data);

    private Etcd Etcd => _application.Etcd;

    public Task InitializeAsync() => Etcd.Transaction().ThenPut("k/a", "1").ThenPut("k/b", "1").ThenPut("k/c", "1").ThenPut("l", "1").CommitAsync();

    public async Task DisposeAsync() => await _application.DisposeAsync();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Listing_is_followed_by_one_update_for_each_revision()
    {
        await using var updates = Etcd.ListAndWatchAsync(Keys).GetAsyncEnumerator();
        Assert.Equal("listing 2: k/a = 1, k/b = 1, k/c = 1", await NextAsync(updates));

        await Etcd.Transaction().ThenPut("k/a", "2").ThenDelete("k/b").CommitAsync();
        await Etcd.PutAsync("l", "2");
        await Etcd.PutAsync("k/d", "1");
        Assert.Equal("changes 3: k/a = 2, k/b deleted", await NextAsync(updates));
        Assert.Equal("changes 5: k/d = 1", await NextAsync(updates));

        await Etcd.DeleteRangeAsync(Keys);
        Assert.Equal("changes 6: k/a deleted, k/c deleted, k/d deleted", await NextAsync(updates));
    }

    [Fact]
    public async Task Compacted_changes_are_replaced_by_a_new_listing()
    {
        await using var updates = Etcd.ListAndWatchAsync(Keys).GetAsyncEnumerator();
        await NextAsync(updates);
        await Etcd.DeleteAsync("k/b");
        await Etcd.CompactAllAsync();

        Assert.Equal("listing 4: k/a = 1, k/c = 1", await NextAsync(updates));
        await Etcd.PutAsync("k/a", "2");
        Assert.Equal("changes 5: k/a = 2", await NextAsync(updates));
    }

    [Theory]
    [InlineData(false, "listing 2: k/a = 1, k/b = 1, k/c = 1")]
    [InlineData(true, "listing 4: k/a = 2, k/b = 1, k/c = 2")]
    public async Task Pages_are_of_one_revision_despite_writes_between_them(bool compacts, string expected)
    {
        var store = new BeforeSecondPage(Etcd, async () =>
        {
            await Etcd.Transaction().ThenPut("k/a", "2").ThenPut("k/c", "2").CommitAsync();
            await (compacts ? Etcd.CompactAllAsync() : Task.CompletedTask);
        });

        var listing = await new PagedListing(store, Keys, default) { PageSize = 1 }.ReadAsync(default).WaitAsync(Application.WaitTimeout);

        Assert.Equal(expected, Describe(listing));
    }

    [Theory]
    [InlineData(EtcdError.NoLeader, true)]
    [InlineData(EtcdError.PermissionDenied, false)]
    public async Task Failed_listing_is_retried_only_if_the_store_was_unavailable(EtcdError error, bool isRetried)
    {
        var store = new BeforeSecondPage(Etcd, () => throw new EtcdException(error));
        var listing = new PagedListing(store, Keys, default) { PageSize = 2 }.ReadAsync(default).WaitAsync(Application.WaitTimeout);

        var failure = await Record.ExceptionAsync(async () => Assert.Equal("listing 2: k/a = 1, k/b = 1, k/c = 1", Describe(await listing)));

        Assert.Equal(isRetried ? null : new EtcdException(error).Message, failure?.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Termination_of_the_system_ends_it_with_stopped(bool hasListed)
    {
        await using var updates = Etcd.ListAndWatchAsync(Keys).GetAsyncEnumerator();
        await (hasListed ? NextAsync(updates) : Task.CompletedTask);
        await _application.System.Terminate();

        Assert.Equal(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => NextAsync(updates))).Error);
    }

    [Fact]
    public async Task Source_lists_again_for_each_materialization()
    {
        var source = Etcd.ListAndWatchSource(Keys);
        var materializer = _application.System.Materializer();

        var first = await source.SelectAsync(1, async update =>
        {
            await (update.IsListing ? Etcd.DeleteAsync("k/a") : Task.CompletedTask);
            return update;
        }).Take(2).RunWith(Sink.Seq<EtcdUpdate>(), materializer).WaitAsync(Application.WaitTimeout);
        var second = await source.RunWith(Sink.First<EtcdUpdate>(), materializer).WaitAsync(Application.WaitTimeout);

        Assert.Equal(["listing 2: k/a = 1, k/b = 1, k/c = 1", "changes 3: k/a deleted"], first.Select(Describe));
        Assert.Equal("listing 3: k/b = 1, k/c = 1", Describe(second));
    }

    [Fact]
    public async Task Election_observer_that_lags_behind_a_compaction_reports_the_current_leader()
    {
        const int Writes = 48;
        await using var ann = await Etcd.CampaignAsync("office", "ann", TimeSpan.FromHours(1));
        await using var leaders = Etcd.LeadersAsync("office").GetAsyncEnumerator();
        Assert.True(await leaders.MoveNextAsync());

        // More than the watch's queue and the cache of events hold.
        for (var i = 0; i < Writes; i++)
        {
            await ann.ProclaimAsync(new byte[1024 * 1024]);
        }

        await ann.DisposeAsync();
        await using var ben = await Etcd.CampaignAsync("office", "ben", TimeSpan.FromHours(1));
        await Etcd.CompactAllAsync();
        var seen = 0;
        while (await leaders.MoveNextAsync().AsTask().WaitAsync(Application.WaitTimeout)
            && leaders.Current?.Key != ben.Key)
        {
            seen++;
        }

        Assert.Equal("ben", leaders.Current);
        Assert.InRange(seen, 0, Writes - 1);
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<EtcdUpdate> updates)
    {
        Assert.True(await updates.MoveNextAsync().AsTask().WaitAsync(Application.WaitTimeout));
        return Describe(updates.Current);
    }

    private static string Describe(EtcdUpdate update) => $"{(update.IsListing ? "listing" : "changes")} {update.Revision}: {string.Join(", ", update.Events)}";

    private sealed class BeforeSecondPage(IEtcd inner, Func<Task> once) : DelegatingEtcd(inner)
    {
        private int _pages;

        public override async Task<ImmutableArray<EtcdEntry>> RangeAsync(
            EtcdRange range, long limit = 0, long revision = 0, CancellationToken cancellationToken = default)
        {
            await (_pages++ == 0 ? once() : Task.CompletedTask);
            return await base.RangeAsync(range, limit, revision, cancellationToken);
        }
    }
}
