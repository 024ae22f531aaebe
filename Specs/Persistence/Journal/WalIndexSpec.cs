using ActorEtcd.Persistence.Journal;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <summary>Which segments a trim may delete. Segments 1 to 3 hold one event of "a" each, and 2 one of "b".</summary>
public sealed class WalIndexSpec
{
    private readonly WalIndex _index = new();

    public WalIndexSpec()
    {
        _index.AddEvents("a", highest: 1, 1, 1);
        _index.AddEvents("b", highest: 1, 2, 2);
        _index.AddEvents("a", highest: 2, 2, 2);
        _index.AddEvents("a", highest: 3, 3, 3);
    }

    [Fact]
    public void Segment_is_needed_while_any_of_its_events_is_not_deleted()
    {
        Assert.Equal(1, _index.FirstNeeded(activeSegment: 4));
        _index.AddDeletion(new WalDeletion("a", DeletedTo: 2, Highest: 3), segment: 4);
        _index.AddEvents("a", highest: 4, 4, 4);
        Assert.Equal(2, _index.FirstNeeded(activeSegment: 4));
        _index.AddDeletion(new WalDeletion("b", DeletedTo: 1, Highest: 1), segment: 4);
        Assert.Equal(3, _index.FirstNeeded(activeSegment: 4));
        Assert.Equal((2, 0), (_index.DeletedTo("a"), _index.DeletedTo("unknown")));
    }

    [Fact]
    public void Segment_that_the_caller_saw_as_active_is_needed_although_later_ones_have_events()
        => Assert.Equal(0, _index.FirstNeeded(activeSegment: 0));

    [Fact]
    public void State_is_written_again_only_if_no_kept_segment_records_it()
    {
        Assert.Equal([new WalDeletion("b", 0, 1)], _index.RecordedOnlyBefore(3));
        _index.AddDeletion(new WalDeletion("b", 1, 1), segment: 3);
        Assert.Empty(_index.RecordedOnlyBefore(3));
    }

    [Fact]
    public void Replay_after_a_trim_begins_in_the_first_kept_segment_with_its_events()
    {
        _index.ForgetBefore(2);
        Assert.Equal((2, 3), (_index.FirstSegmentFrom("a", 1), _index.FirstSegmentFrom("a", 3)));
    }
}
