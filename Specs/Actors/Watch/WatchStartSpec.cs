using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Watch;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Watch;

/// <summary>Start revisions and progress.</summary>
public sealed class WatchStartSpec : SteppedWatchSpecBase
{
    [Fact]
    public void Negative_start_revision_is_rejected_without_using_a_watch_id()
    {
        Stream.Tell(Watch("a", start: -1));
        Stream.Tell(Watch("a"));

        var rejection = Sink.Updates[0];
        Assert.Equal((WatchUpdate.NoWatchId, Revision, true, true), (rejection.WatchId, rejection.HeaderRevision, rejection.Created, rejection.Canceled));
        Assert.Equal("etcdserver: mvcc: required revision has been compacted", rejection.CancelReason);
        Assert.Equal(0, Sink.Updates[1].WatchId);
    }

    [Fact]
    public void Periodic_progress_begins_at_the_start_revision()
    {
        Stream.Tell(Watch("a", start: 3) with { ProgressNotify = true });
        Stream.Tell(Watch("a") with { ProgressNotify = true });
        for (var i = 0; i < 3; i++)
        {
            Stream.Tell(NotifyProgress.Instance);
            Put("b");
        }

        Assert.Equal([(1, 1), (1, 2), (0, 3), (1, 3)], Progress());
    }

    [Fact]
    public void Requested_progress_begins_at_the_highest_start_revision_of_the_stream()
    {
        Stream.Tell(Watch("a"));
        Stream.Tell(Watch("a", start: 3));
        for (var i = 0; i < 3; i++)
        {
            Stream.Tell(RequestProgress.Instance);
            Put("b");
        }

        Assert.Equal([(WatchUpdate.NoWatchId, 3)], Progress());
    }

    [Fact]
    public void Requested_progress_resumes_when_the_watcher_of_the_future_is_cancelled()
    {
        Stream.Tell(Watch("a"));
        Stream.Tell(Watch("a", start: 100));
        Stream.Tell(new CancelWatch(1));
        Stream.Tell(RequestProgress.Instance);

        Assert.Equal([(WatchUpdate.NoWatchId, 1)], Progress());
    }

    [Fact]
    public void Requested_progress_waits_for_a_hub_that_is_behind_the_store()
    {
        Stream.Tell(Watch("a"));
        var late = Publish(AppliedStore.Put("b", ""));
        Stream.Tell(RequestProgress.Instance);
        Assert.Empty(Progress());
        Hub.Tell(late);

        Assert.Equal([(WatchUpdate.NoWatchId, 2)], Progress());
    }

    [Fact]
    public void Progress_that_is_due_in_a_pause_comes_behind_the_events()
    {
        Stream.Tell(Watch("a") with { ProgressNotify = true });
        Pause();
        Put("a", times: 3);
        Stream.Tell(RequestProgress.Instance);
        Stream.Tell(NotifyProgress.Instance);
        Resume();

        Assert.Equal([(WatchUpdate.NoWatchId, 4)], Progress());
        Assert.Equal(3, Sink.Updates[^2].Events.Count);
    }

    [Fact]
    public void Stream_without_watchers_responds_to_each_request_even_in_a_pause()
    {
        Pause();
        Stream.Tell(RequestProgress.Instance);
        Stream.Tell(RequestProgress.Instance);

        Assert.Equal(2, Progress().Length);
    }

    [Fact]
    public void Progress_waits_for_a_watcher_that_the_hub_has_not_heard_of()
    {
        var (slowHub, sink) = (CreateTestProbe(), new RecordingSink());
        var stream = ActorOfAsTestActorRef<WatchStreamActor>(WatchStreamActor.Props(slowHub, Views, Settings, sink));
        Put("a");
        stream.Tell(Watch("b"));
        Hub.Tell(slowHub.ExpectMsg<AddWatcher>(), stream);
        stream.Tell(Watch("a", start: 2));
        stream.Tell(RequestProgress.Instance);
        Hub.Tell(slowHub.ExpectMsg<AddWatcher>(), stream);

        sink.WaitUntil(static updates => updates.Count == 4, "the event and the progress");
        Assert.Equal([0, 0, 1, 0], sink.Updates.Select(static update => update.Events.Count));
    }
}
