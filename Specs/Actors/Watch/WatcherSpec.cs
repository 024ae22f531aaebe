using System.Text;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Watch;

/// <summary>A watcher's position, in the orders that are hard to meet by chance.</summary>
public sealed class WatcherSpec : SteppedWatchSpecBase
{
    [Theory]
    [InlineData(2, new long[] { 2, 3, 4, 5 })]
    [InlineData(4, new long[] { 4, 5 })]
    [InlineData(0, new long[] { 5 })]
    [InlineData(long.MaxValue, new long[0])]
    public void Watcher_that_starts_while_the_hub_lags_gets_each_event_once(long start, long[] expected)
    {
        Put("a");
        var late = Publish(AppliedStore.Put("a", "1"), AppliedStore.Put("a", "2"));
        Stream.Tell(Watch("a", start: start));
        Hub.Tell(late);
        Put("a");

        Assert.Equal(expected, RevisionsOf(0));
    }

    [Fact]
    public void Previous_value_is_sent_although_a_compaction_came_with_the_put()
    {
        Put("a");
        Stream.Tell(Watch("a") with { PrevKv = true });
        var batch = Publish(AppliedStore.Put("a", "new"), AppliedStore.Put("b", ""), new CompactionRequest(4));
        Compact(4);
        Hub.Tell(batch);

        var delivered = Assert.Single(Sink.Updates.SelectMany(static update => update.Events));
        Assert.Equal("0", Encoding.UTF8.GetString(KeyValue.Parse(delivered.PrevKv.Span).Value));
    }

    [Fact]
    public void Short_pause_loses_nothing_to_a_compaction()
    {
        Stream.Tell(Watch("a"));
        Pause();
        Put("a");
        Put("b");
        Put("a", times: 2);
        Compact(Revision);
        Assert.Empty(RevisionsOf(0));
        Resume();

        Assert.Equal([2, 4, 5], RevisionsOf(0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Long_pause_and_a_compaction_cancel_only_the_watcher_that_lost_an_event(bool isByTime)
    {
        Stream.Tell(Watch("busy"));
        Stream.Tell(Watch("quiet"));
        Stream.Tell(Watch("busy") with { NoPut = true });
        Pause();
        Put("busy", times: isByTime ? 1 : CacheBytes / EventList.EventBytes);
        Put("other");
        Put("quiet");
        Compact(Revision);
        for (var interval = 0; interval < 2 && isByTime; interval++)
        {
            ((TestScheduler)Sys.Scheduler).Advance(WatchHubActor.CacheInterval);
        }

        Resume();

        Assert.Equal([0], CompactedWatchers());
        Assert.Equal([Revision], RevisionsOf(1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(RangeHistory.KeysMax + 1)]
    public void Watcher_of_history_pauses_at_its_own_event_however_far_that_is(int keys)
    {
        Hub.Tell(Publish([.. Enumerable.Range(0, keys).Select(static key => AppliedStore.Put($"a{key}", ""))]));
        var start = Revision + 1;
        Put("other", times: 10 * WatchHistory.SliceRevisions);
        Put("a0");
        Pause();
        Stream.Tell(Watch("a", "b", start));
        Compact(Revision);
        Resume();

        Assert.Equal([Revision], RevisionsOf(0));
    }

    [Theory]
    [Seeds(10)]
    public void Watcher_that_was_current_is_cancelled_only_if_its_next_event_is_compacted(int seed)
    {
        var random = new Random(seed);
        List<long>[] written = [[], [], [], []];
        for (var key = 0; key < written.Length; key++)
        {
            Stream.Tell(Watch($"{key}"));
        }

        for (var step = 0; step < 200; step++)
        {
            var (key, times) = (random.Next(random.Next(1, 5)), random.Next(1, random.Next(2) == 0 ? 3 : 400));
            switch (random.Next(10))
            {
                case 0: Pause(); break;
                case 1: Resume(); break;
                case 2: ExpireCache(); break;
                case 3 when Revision - 300 > Views.Current.CompactRevision + 1: Compact(Revision - 300); break;
                case > 3:
                    written[key].AddRange(Enumerable.Range(1, times).Select(put => Revision + put));
                    Put($"{key}", times);
                    break;
            }
        }

        Resume();
        for (var key = 0; key < written.Length; key++)
        {
            var received = RevisionsOf(key);
            var compacted = Sink.Updates.FirstOrDefault(u => u.WatchId == key && u.Canceled)?.CompactRevision;
            Assert.Equal(compacted is null ? written[key] : written[key].Take(received.Length), received);
            Assert.True(compacted is null || written[key][received.Length] < compacted, $"key {key}, seed {seed}");
        }
    }

    [Fact]
    public void Stream_that_takes_nothing_is_woken_once_and_keeps_one_mark_for_each_watcher()
    {
        var marks = new MarkedWatchers(TestActor);
        Hub.Tell(new AddWatcher(new Watcher(Watch("a", start: 2), 1), marks), TestActor);
        Hub.Tell(new AddWatcher(new Watcher(Watch("a", start: 2) with { NoPut = true }, 2), marks), TestActor);
        for (var batch = 0; batch < CacheBytes / EventList.EventBytes; batch++)
        {
            Put("a");
        }

        TestActor.Tell("no further message");
        ExpectMsg<Wake>();
        ExpectMsg<string>();
        var taken = new List<(long Watcher, Mark First, long Until)>();
        var position = marks.Take((watcher, first, until) => taken.Add((watcher.Number, first, until)));

        var (number, mark, last) = Assert.Single(taken);
        Assert.Equal((1L, 2L, Revision, new HubPosition(Revision, 2)), (number, mark.First, last, position));
        Assert.Null(mark.Events);
        Assert.Null(mark.Pass());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Batches_that_a_slow_hub_is_not_sent_are_read_from_the_store(bool goesOn)
    {
        var backlog = new HubBacklog(bytesMax: 1);
        Stream.Tell(Watch("a"));
        var waiting = backlog.TryAdd(Publish(AppliedStore.Put("a", "1")))!;
        Assert.Null(backlog.TryAdd(Publish(AppliedStore.Put("a", "2"))));
        Assert.Null(backlog.TryAdd(Publish(AppliedStore.Put("b", "3"))));
        Hub.Tell(waiting);
        if (goesOn)
        {
            Hub.Tell(backlog.TryAdd(Publish(AppliedStore.Put("a", "4")))!);
        }

        Assert.Equal(goesOn ? [2, 3, 5] : [2, 3], RevisionsOf(0));
    }

    [Fact]
    public void Batch_after_some_that_the_hub_was_not_sent_comes_behind_them()
    {
        Stream.Tell(Watch("a"));
        Publish(AppliedStore.Put("a", "skipped"));
        Put("a");

        Assert.Equal([2, 3], RevisionsOf(0));
    }

    [Fact]
    public void Watchers_of_one_range_share_their_events()
    {
        Stream.Tell(Watch("a"));
        Stream.Tell(Watch("a"));
        Put("a");

        Assert.Same(Sink.Written[^2].Events, Sink.Written[^1].Events);
    }

    [Fact]
    public void Cancelled_watcher_gets_none_of_the_events_that_waited_for_it()
    {
        Stream.Tell(Watch("a"));
        Pause();
        Put("a");
        Stream.Tell(new CancelWatch(0));
        Put("a");
        Resume();

        Assert.Empty(RevisionsOf(0));
        Assert.Equal(0, Settings.Counters.Slow);
    }

    [Fact]
    public void Watcher_counts_as_slow_while_its_events_wait_and_its_stream_runs()
    {
        Stream.Tell(Watch("a"));
        Stream.Tell(Watch("quiet"));
        Pause();
        Put("a");
        Assert.Equal(1, Settings.Counters.Slow);
        Resume();
        Assert.Equal(0, Settings.Counters.Slow);
        Pause();
        Put("a");

        Sys.Stop(Stream);

        Sink.WaitForEnd();
        Assert.Equal(0, Settings.Counters.Slow);
    }
}
