using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public sealed class EtcdCacheSpec
{
    private readonly ScriptedStore _store = new();

    [Fact]
    public async Task New_listing_replaces_values_and_errors()
    {
        _store.List(2, ("a", "1"), ("b", "?"));
        await using var cache = await _store.CacheAsync<int>("");

        _store.List(5, ("c", "3"));
        await cache.WaitForRevisionAsync(5).WaitAsync(Application.WaitTimeout);

        Assert.Equal("[c, 3]", Assert.Single(cache.Values).ToString());
        Assert.Empty(cache.Errors);
    }

    [Fact]
    public async Task Cache_in_an_outage_is_stale_and_keeps_its_values()
    {
        _store.List(2, ("a", "1"));
        await using var cache = await _store.CacheAsync<int>("");

        _store.Problem = EtcdHealth.OutOfSpace;
        Assert.False(cache.IsStale);
        _store.Problem = "this member knows no leader";

        Assert.Equal((true, 1), (cache.IsStale, cache.Values["a"]));
    }

    [Fact]
    public async Task Cache_that_is_refused_throws_instead_of_serving_old_values()
    {
        _store.List(2, ("a", "1"));
        await using var cache = await _store.CacheAsync<int>("");

        _store.Updates.Writer.Complete(new EtcdException(EtcdError.PermissionDenied));

        await EtcdContract.RefusedAsync(EtcdError.PermissionDenied, () => cache.WaitForRevisionAsync(3));
        Assert.Throws<EtcdException>(() => cache.Values);
        Assert.True(cache.IsStale);
        await EtcdContract.RefusedAsync(EtcdError.PermissionDenied, () => _store.CacheAsync<int>(""));
    }

    private sealed class ScriptedStore() : DelegatingEtcd(null!)
    {
        public Channel<EtcdUpdate> Updates { get; } = Channel.CreateUnbounded<EtcdUpdate>();

        public string Problem { get; set; } = "";

        public override EtcdHealth Health => new(Problem.Length == 0, Problem);

        public void List(long revision, params (string Key, string Value)[] entries) => Updates.Writer.TryWrite(new(
            revision,
            IsListing: true,
            [.. entries.Select(one => new EtcdEvent(false, new(one.Key, one.Value, 1, revision, 1, default)))]));

        public override IAsyncEnumerable<EtcdUpdate> ListAndWatchAsync(
            EtcdRange range, CancellationToken cancellationToken = default)
            => Updates.Reader.ReadAllAsync(cancellationToken);
    }
}
