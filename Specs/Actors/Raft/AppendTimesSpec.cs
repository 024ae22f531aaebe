using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Health;
using Xunit;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class AppendTimesSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly AppendTimes _times = new();

    [Fact]
    public void Committed_entries_get_the_time_of_their_first_append_and_inherited_ones_none()
    {
        _times.Note(Entries(5, 2, 2), Second);
        _times.Note(Entries(7, 2), 2 * Second);
        Assert.Null(_times.FirstOf(Entries(1, 1, 1)));
        Assert.Equal((5L, Second), _times.FirstOf(Entries(3, 1, 1, 2)));
        Assert.Equal((6L, Second), _times.FirstOf(Entries(6, 2, 2)));
        Assert.Null(_times.FirstOf(Entries(8, 3)));
    }

    [Fact]
    public void Entry_that_another_leader_has_replaced_has_no_time()
    {
        _times.Note(Entries(5, 2, 2), Second);
        Assert.Null(_times.FirstOf(Entries(5, 3)));
        _times.Note(Entries(6, 4), 9 * Second);
        Assert.Equal((6L, 9 * Second), _times.FirstOf(Entries(6, 4)));
    }

    private static ImmutableArray<LogEntry> Entries(long first, params long[] terms) =>
        [.. terms.Select((term, at) => new LogEntry(first + at, term, EntryKind.NoOp, default))];
}
