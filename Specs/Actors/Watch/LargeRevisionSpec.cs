using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Watch;

/// <summary>A delete whose events exceed what the cache and a sink take.</summary>
public sealed class LargeRevisionSpec : SteppedWatchSpecBase
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 10_000).Select(static key => $"k{key:d5}")];

    public LargeRevisionSpec()
        => Hub.Tell(Publish(new TxnRequest([], [.. Keys.Select(static key => AppliedStore.Put(key, key))], [])));

    private EventList Deleted => Sink.Written.Single(static update => update.Events.Count == Keys.Length).Events;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Events_take_no_heap_and_come_whole_between_their_neighbours_despite_a_compaction(bool withPrevKv)
    {
        Stream.Tell(Watch("k", "l") with { PrevKv = withPrevKv });
        Hub.Tell(Publish(AppliedStore.Put("k", ""), new DeleteRangeRequest("k0", "l"), AppliedStore.Put("k", "")));
        Compact(Revision);

        Assert.Equal([1, Keys.Length, 1], Sink.Written.Skip(1).Select(static update => update.Events.Count));
        Assert.Equal(0, Deleted.HeapBytes);
        Assert.Equal(Keys, Deleted.Select(static deleted => deleted.Key.ToString()));
        Assert.All(Deleted, deleted =>
        {
            Assert.Equal(KeyValueEncoding.EncodeDeletion(deleted.Key.Span, 4), deleted.Kv.ToArray());
            Assert.True(withPrevKv
                ? KeyValue.Parse(deleted.PrevKv.Span).Value.SequenceEqual(deleted.Key.Span)
                : deleted.PrevKv.IsEmpty);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reader_that_loses_its_view_fails_only_if_its_previous_values_are_compacted(bool compacts)
    {
        Stream.Tell(Watch("k", "l") with { PrevKv = true });
        Hub.Tell(Publish(new DeleteRangeRequest("k", "l")));
        Views.Held.BytesMax = 0;
        Put("other");
        Compact(compacts ? 3 : 2);

        var failure = Record.Exception(() => Assert.DoesNotContain(Deleted, static deleted => deleted.PrevKv.IsEmpty));

        Assert.Equal(compacts, failure is not null);
        Assert.True(failure is null or EtcdException { Error: EtcdError.Compacted });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stream_measures_only_after_those_before_it_have_finished_or_stopped(bool stops)
    {
        var (first, second) = (AwaitTurn(), AwaitTurn());
        await first.ExpectMsgAsync<Measure>();
        Stream.Tell(Watch("k", "l"));
        Hub.Tell(Publish(new DeleteRangeRequest("k", "l"), AppliedStore.Put("k", "")));
        Sys.Stop(second);
        Assert.Empty(RevisionsOf(0));

        first.Send(stops ? first : Hub, stops ? PoisonPill.Instance : Measured.Instance);

        await AwaitTurn().ExpectMsgAsync<Measure>();
        Assert.Equal([.. Keys.Select(static _ => 3L), 4], RevisionsOf(0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Watcher_that_waits_to_measure_outlasts_a_compaction(bool withPrevKv)
    {
        var first = AwaitTurn();
        Stream.Tell(Watch("k0", "l") with { PrevKv = withPrevKv });
        Hub.Tell(Publish(new DeleteRangeRequest("k", "l")));
        Put("other");
        Compact(Revision);

        first.Send(Hub, Measured.Instance);

        Assert.Empty(CompactedWatchers());
        Assert.Equal(Keys.Length, Deleted.Count(deleted => deleted.PrevKv.IsEmpty != withPrevKv));
    }

    [Fact]
    public void Watcher_that_is_cancelled_while_it_waits_to_measure_gets_nothing_and_holds_up_no_other()
    {
        var first = AwaitTurn();
        Stream.Tell(Watch("k", "l", start: 2));
        Stream.Tell(Watch("k", "l", start: 2));
        Stream.Tell(new CancelWatch(0));

        first.Send(Hub, Measured.Instance);

        Assert.Equal((0, Keys.Length), (RevisionsOf(0).Length, RevisionsOf(1).Length));
    }

    [Fact]
    public void Fragments_are_small_and_only_the_last_ends_the_revision()
    {
        Stream.Tell(Watch("k", "l") with { Fragment = true });
        Hub.Tell(Publish(new DeleteRangeRequest("k", "l")));

        var fragments = Sink.Updates.Skip(1).ToArray();
        Assert.Equal(Keys, fragments.SelectMany(static part => part.Events).Select(static one => one.Key.ToString()));
        Assert.All(fragments, static part => Assert.InRange(part.HeapBytes, 1, 16 * 1024));
        Assert.Same(fragments[^1], Assert.Single(fragments, static part => !part.Fragment));
    }

    [Fact]
    public void Sink_without_room_gets_everything_in_responses_that_take_little_heap()
    {
        Sink.IsShort = true;
        Stream.Tell(Watch("k", "l", start: 2));
        Put("k", times: 200);

        Assert.Equal(Keys.Length + 200, RevisionsOf(0).Length);
        Assert.All(Sink.Written, static u => Assert.InRange(u.HeapBytes, 0, 2 * WatchStreamActor.SmallResponseBytes));
    }

    /// <summary>Another stream that has come to a large revision.</summary>
    private TestProbe AwaitTurn()
    {
        var stream = CreateTestProbe();
        stream.Send(Hub, new Measure(new Watcher(Watch("k"), number: 1)));
        return stream;
    }
}
