using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Observability.Usage;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Observability.Usage;

public sealed class SizeCacheSpec
{
    private readonly UsageStore _store = new();
    private readonly FakeTimeProvider _time = new();
    private readonly SizeCache _cache;

    public SizeCacheSpec()
    {
        _store.Put(10, i => $"abcdef/{i}");
        _cache = new SizeCache(_store.Publish, _time) { ChargePerRecord = TimeSpan.FromSeconds(1), Burst = TimeSpan.Zero };
    }

    [Fact]
    public async Task Result_is_reused_in_proportion_to_the_work_of_its_scan()
    {
        await GetAsync("");
        _store.Put("new");
        _time.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal((10, 9), await GetAsync(""));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((11, 0), await GetAsync(""));
    }

    [Fact]
    public async Task Alarm_gets_current_sizes_at_once()
    {
        await GetAsync("");
        _store.Put("new");
        Assert.Equal((11, 0), await GetAsync("", isUrgent: true));
    }

    [Fact]
    public async Task Large_change_of_the_store_shows_at_once()
    {
        await GetAsync("");
        _store.Put("new", bytes: 1000);
        Assert.Equal((11, 0), await GetAsync(""));
    }

    [Fact]
    public async Task Unchanged_store_is_scanned_once_for_all_callers()
    {
        var results = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _cache.GetAsync(Bytes.Empty, isUrgent: false, CancellationToken.None)));
        _time.Advance(TimeSpan.FromHours(1));
        var (later, age) = await _cache.GetAsync(Bytes.Empty, isUrgent: false, CancellationToken.None);

        Assert.All(results, result => Assert.Same(later, result.Sizes));
        Assert.Equal(TimeSpan.Zero, age);
    }

    [Fact]
    public async Task Scans_beyond_the_budget_are_refused_until_it_recovers()
    {
        for (int length = 0; length < 7; length++)
        {
            await GetAsync("abcdef"[..length]);
        }

        _store.Put("abcdef/new");
        var refusal = await Assert.ThrowsAsync<GrpcStatusException>(() => GetAsync("abcdef/"));
        Assert.Equal("too many usage scans; try again in 10 s", refusal.Message);
        Assert.Equal((10, 0), await GetAsync("a", isUrgent: true));

        // A refreshing view does not take the recovered budget from a drill-down.
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal((10, 10), await GetAsync(""));
        Assert.Equal((11, 0), await GetAsync("abcdef/"));
    }

    [Fact]
    public async Task Oldest_prefix_is_evicted_from_a_full_cache()
    {
        var (first, _) = await _cache.GetAsync("none", isUrgent: false, CancellationToken.None);
        for (int i = 0; i < SizeCache.PrefixesMax; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await GetAsync($"none{i}");
        }

        Assert.NotSame(first, (await _cache.GetAsync("none", isUrgent: false, CancellationToken.None)).Sizes);
    }

    private async Task<(long Keys, int Age)> GetAsync(string prefix, bool isUrgent = false)
    {
        var (sizes, age) = await _cache.GetAsync(prefix, isUrgent, CancellationToken.None);
        return (sizes.Total.Keys, (int)age.TotalSeconds);
    }
}
