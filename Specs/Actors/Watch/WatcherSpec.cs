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

/// <summary>A stream with one watcher between a scripted hub and its client: the orders that are hard to meet by chance.</summary>
public sealed class WatcherSpec : LongTimeoutTestKit
{
    private readonly AppliedStore _applied = new();
    private readonly WatchSettings _settings = new(TimeSpan.FromMinutes(10), FragmentBytes: 1024);
    private readonly RecordingSink _sink = new();
    private readonly ViewSource _views;
    private readonly TestProbe _hub;
    private readonly IActorRef _stream;

    public WatcherSpec()
    {
        _views = new ViewSource(_applied.Store.View);
        _hub = CreateTestProbe();
        _stream = Sys.ActorOf(WatchStreamActor.Props(_hub, _views, _settings, _sink));
    }

    [Fact]
    public void Gap_between_history_and_the_live_feed_is_read_from_the_store()
    {
        Put(1);
        var join = Start(from: 2);
        Put(2);
        Joined(join);
        Tell(join, Put(1));

        AssertRevisions(2, 3, 4, 5);
    }

    [Fact]
    public void Live_events_below_the_cursor_are_not_sent_twice()
    {
        var join = Start(from: 2);
        var first = Put(1);
        Joined(join);
        Tell(join, first);
        Tell(join, Put(1));

        AssertRevisions(2, 3);
    }

    [Fact]
    public void Previous_value_is_sent_although_a_compaction_came_with_the_put()
    {
        Put(1);
        var join = Start(from: 3, prevKv: true);
        var batch = _applied.Apply(AppliedStore.Put("a", "new"), new CompactionRequest(3));
        _views.Current = batch.View;
        while (_applied.Store.CompactSlice(10))
        {
        }

        Joined(join, 2);
        _stream.Tell(new LiveEvents(batch.View, [new RangeEvents(join.Join, [WatchEvents.Of(batch.Changes[0])])]), _hub);

        AssertRevisions(3);
        var delivered = _sink.Updates.Single(static u => !u.Events.IsEmpty).Events[0];
        Assert.Equal("0", Encoding.UTF8.GetString(KeyValue.Parse(delivered.PrevKv.Span).Value));
    }

    [Fact]
    public void Late_response_to_an_earlier_join_is_skipped()
    {
        var first = Start(from: 2);
        Pause();
        Left(1);
        Resume();
        var second = _hub.ExpectMsg<JoinLive>();
        Joined(first, 1);
        Tell(first, Put(1));
        Joined(second, 2);

        AssertRevisions(2);
        Assert.NotEqual(first.Join, second.Join);
    }

    [Fact]
    public void Too_large_a_gap_sends_the_watcher_back_to_history()
    {
        const int Gap = WatchSettings.JoinGapRevisionsMax + 10;
        var join = Start(from: 2);
        Put(Gap);
        Joined(join);

        Assert.Equal(join.Join, _hub.ExpectMsg<LeaveLive>().Join);
        _hub.ExpectMsg<JoinLive>(again => again.Join > join.Join);
        AssertRevisions([.. Enumerable.Range(2, Gap).Select(static revision => (long)revision)]);
    }

    [Fact]
    public void Pause_before_the_join_response_moves_no_cursor_over_the_gap()
    {
        var join = Start(from: 2);
        Put(3);
        Pause();
        Joined(join);
        Left(_views.Current.Revision);
        Resume();

        AssertRevisions(2, 3, 4);
    }

    [Fact]
    public void Events_that_crossed_the_pause_come_from_the_store_afterwards()
    {
        var join = StartLive();
        Pause();
        Tell(join, Put(2));
        Left(_views.Current.Revision);
        Resume();

        AssertRevisions(2, 3);
    }

    [Fact]
    public void Resume_before_the_hub_was_heard_from_keeps_what_a_compaction_took_meanwhile_out_of_the_way()
    {
        Put(3);
        var join = Start(from: 2);
        Joined(join, 4);
        _views.Current = _applied.Apply(AppliedStore.Put("b", "1"), AppliedStore.Put("b", "2"), new CompactionRequest(6)).View;
        Pause();
        Resume();
        Left(6);

        _hub.ExpectMsg<JoinLive>(again => again.Join > join.Join);
        AssertRevisions(2, 3, 4);
    }

    [Fact]
    public void Store_replaced_behind_a_pause_before_the_join_moves_no_cursor_over_the_gap()
    {
        var join = Start(from: 2);
        Put(3);
        Pause();
        Joined(join, 4);
        Left(4, isAsked: false);
        Left(4);
        Resume();

        AssertRevisions(2, 3, 4);
    }

    [Fact]
    public void Store_replaced_before_the_hub_hears_of_a_join_leaves_the_join_in_force()
    {
        var join = Start(from: 2);
        Left(1, isAsked: false);
        Put(2);
        Joined(join);
        Tell(join, Put(1));

        AssertRevisions(2, 3, 4);
    }

    [Fact]
    public void Progress_asked_before_the_watcher_is_live_is_reported_behind_its_history()
    {
        Put(3);
        var join = Start(from: 2);
        _stream.Tell(RequestProgress.Instance);
        Joined(join, 4);
        _stream.Tell(new ProgressAt(_hub.ExpectMsg<ProgressQuery>().Token, 4), _hub);

        AwaitProgress(4);
        AssertRevisions(2, 3, 4);
    }

    [Fact]
    public void Progress_that_crosses_a_pause_is_reported_only_when_live_again()
    {
        var join = StartLive();
        _stream.Tell(RequestProgress.Instance);
        var query = _hub.ExpectMsg<ProgressQuery>();
        Pause();
        Tell(join, Put(1));
        _stream.Tell(new ProgressAt(query.Token, 2), _hub);
        Left(2);
        Resume();
        Joined(_hub.ExpectMsg<JoinLive>(), 2);
        _stream.Tell(new ProgressAt(_hub.ExpectMsg<ProgressQuery>().Token, 2), _hub);

        AwaitProgress(2);
        AssertRevisions(2);
    }

    [Fact]
    public void Start_at_the_last_possible_revision_joins_and_gets_nothing()
    {
        Put(3);
        var join = Start(long.MaxValue);
        Joined(join, 4);
        Tell(join, Put(1));
        _stream.Tell(RequestProgress.Instance);
        _stream.Tell(new ProgressAt(_hub.ExpectMsg<ProgressQuery>().Token, 5), _hub);
        _stream.Tell(new CancelWatch(0));

        _sink.WaitFor(static u => u.Canceled, "the cancellation");
        Assert.All(_sink.Updates, static u => Assert.True(u.Created || u.Canceled));
    }

    [Fact]
    public void Cancelled_watcher_leaves_the_feed_and_gets_no_more()
    {
        var join = StartLive();
        _stream.Tell(new CancelWatch(0));
        Tell(join, Put(1));
        _stream.Tell(RequestProgress.Instance);

        Assert.Equal(join.Join, _hub.ExpectMsg<LeaveLive>().Join);
        AwaitProgress(2);
        AssertRevisions();
    }

    [Fact]
    public void Watcher_counts_as_slow_but_while_it_is_live()
    {
        var join = Start(from: 2);
        AwaitSlow(1);
        Joined(join);
        AwaitSlow(0);
        Pause();
        Left(1);
        AwaitSlow(1);
        Resume();
        Joined(_hub.ExpectMsg<JoinLive>());
        AwaitSlow(0);
        Watch(_stream);
        Sys.Stop(_stream);
        ExpectTerminated(_stream, TimeSpan.FromSeconds(60));
        Assert.Equal(0, _settings.Counters.Slow);
    }

    [Fact]
    public void Slow_watcher_counts_no_more_when_its_stream_ends()
    {
        Start(from: 2);
        AwaitSlow(1);
        Watch(_stream);
        Sys.Stop(_stream);
        ExpectTerminated(_stream, TimeSpan.FromSeconds(60));
        Assert.Equal(0, _settings.Counters.Slow);
    }

    private JoinLive Start(long from, bool prevKv = false)
    {
        _stream.Tell(new CreateWatch(new WatchRange(Bytes.FromUtf8("a"), default)) { StartRevision = from, PrevKv = prevKv });
        return _hub.ExpectMsg<JoinLive>();
    }

    private JoinLive StartLive()
    {
        var join = Start(from: 2);
        Joined(join);
        return join;
    }

    private void Joined(JoinLive join) => Joined(join, _views.Current.Revision);

    private void Joined(JoinLive join, long revision) => _stream.Tell(new JoinedLive(join.Join, revision), _hub);

    private void Left(long revision, bool isAsked = true) => _stream.Tell(new LeftLive(revision, isAsked), _hub);

    private void Tell(JoinLive join, WatchEvent[] events)
        => _stream.Tell(new LiveEvents(_views.Current, [new RangeEvents(join.Join, [.. events])]), _hub);

    /// <summary>The sink is full of the refusal of a watcher without a range.</summary>
    private void Pause()
    {
        _sink.IsFull = true;
        _stream.Tell(new CreateWatch(new WatchRange(Bytes.FromUtf8("b"), Bytes.FromUtf8("a"))));
        _hub.ExpectMsg<PauseLive>();
    }

    private void Resume()
    {
        _sink.IsFull = false;
        _stream.Tell(SinkDrained.Instance);
    }

    /// <summary>Applies the given number of puts of the watched key, each a revision, without notifying the hub.</summary>
    private WatchEvent[] Put(int count)
    {
        var batch = _applied.Apply([.. Enumerable.Range(0, count).Select(i => AppliedStore.Put("a", $"{i}"))]);
        _views.Current = batch.View;
        return [.. batch.Changes.Select(WatchEvents.Of)];
    }

    private void AssertRevisions(params long[] expected)
    {
        _sink.WaitUntil(updates => updates.Sum(static u => u.Events.Length) >= expected.Length, $"{expected.Length} events");
        Assert.Equal(expected, _sink.Updates.SelectMany(static u => u.Events).Select(static e => e.Revision));
    }

    private void AwaitProgress(long revision)
        => _sink.WaitFor(u => u is { WatchId: WatchUpdate.NoWatchId, Created: false } && u.HeaderRevision == revision, $"progress to {revision}");

    private void AwaitSlow(int count)
        => AwaitCondition(() => _settings.Counters.Slow == count, TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(20));
}
