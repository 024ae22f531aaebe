using ActorEtcd.Apply;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

public sealed class MaintenancePaceSpec
{
    private readonly MaintenancePace _pace = new();
    private TimeSpan _now;

    [Fact]
    public void Slice_of_slow_items_ends_after_a_millisecond_and_is_followed_by_a_pause()
    {
        Assert.Equal(112, RunSlice(microsecondsPerItem: 10));
        Assert.True(_pace.IsPauseDue);
    }

    [Fact]
    public void Slice_of_fast_items_ends_at_the_item_limit_without_a_pause()
    {
        Assert.Equal(ApplySettings.UpkeepItems, RunSlice(microsecondsPerItem: 0));
        Assert.False(_pace.IsPauseDue);
    }

    [Fact]
    public void Slice_under_heavy_load_lasts_as_long_as_the_requests_before_it_and_has_no_pause()
    {
        _pace.Applied(TimeSpan.FromMilliseconds(5));
        _pace.Applied(TimeSpan.FromMilliseconds(3));

        Assert.Equal(800, RunSlice(microsecondsPerItem: 10));
        Assert.False(_pace.IsPauseDue);
        Assert.Equal(112, RunSlice(microsecondsPerItem: 10));
    }

    [Fact]
    public void Slice_that_finishes_the_work_has_no_pause()
    {
        RunSlice(microsecondsPerItem: 10);

        Assert.Equal(16, RunSlice(microsecondsPerItem: 1000, hasMore: false));
        Assert.False(_pace.IsPauseDue);
    }

    private int RunSlice(long microsecondsPerItem, bool hasMore = true)
    {
        var done = 0;
        _pace.RunSlice(() => _now, items =>
        {
            done += items;
            _now += TimeSpan.FromMicroseconds(items * microsecondsPerItem);
            return hasMore;
        });
        return done;
    }
}
