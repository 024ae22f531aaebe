using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Watch;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Diagnosis;

public sealed class WatchDelaySpec
{
    private readonly FakeTimeProvider _time = new();
    private readonly WatchDelay _delay;

    public WatchDelaySpec() => _delay = new(_time);

    [Theory]
    [InlineData(100, false, true)]
    [InlineData(101, false, false)]
    [InlineData(100, true, false)]
    public void Event_is_late_if_the_store_had_it_long_ago_and_no_watcher_is_new(long sent, bool isNew, bool isLate)
    {
        Assert.False(_delay.IsLate(EventAt(50), storeRevision: 100));
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.False(_delay.IsLate(new WatchUpdate(1, 200) { Created = isNew }, storeRevision: 200));

        // Another watcher of the stream is up to date.
        Assert.False(_delay.IsLate(EventAt(200), storeRevision: 200));
        Assert.Equal(isLate, _delay.IsLate(EventAt(sent), storeRevision: 200));
    }

    [Theory]
    [InlineData(12, 10, false, 2)]
    [InlineData(11, 10, false, 0)]
    [InlineData(12, 11, false, 0)]
    [InlineData(12, 10, true, 0)]
    [InlineData(long.MaxValue - 2, 10, false, 0)]
    public async Task Watcher_beyond_the_next_revision_is_reported_while_it_waits(
        long start, long laterRevision, bool isCanceled, int expected)
    {
        var (revision, reports) = (10L, 0);
        await using var watchers = new FutureWatchers(() => revision, () => reports++, _time);
        watchers.Add(start);
        _time.Advance(TimeSpan.FromSeconds(1));
        revision = laterRevision;
        if (isCanceled)
        {
            watchers.Clear();
        }

        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(expected, reports);
    }

    private static WatchUpdate EventAt(long revision)
        => new(0, revision) { Events = EventList.Of(new WatchEvent(revision, false, "key", default, default)) };
}
