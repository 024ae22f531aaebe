using ActorEtcd.Watch;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Watch;

/// <summary>Start revisions and progress. The spec plays the hub, so that it decides the order of all messages.</summary>
public sealed class WatchStartSpec : WatchSpecBase
{
    private readonly RecordingSink _sink = new();
    private readonly IActorRef _stream;

    public WatchStartSpec()
        : base(Quiet)
    {
        _stream = Sys.ActorOf(WatchStreamActor.Props(TestActor, Views, new WatchSettings(ProgressInterval, FragmentBytes), _sink));
    }

    [Fact]
    public void Negative_start_revision_is_rejected_without_using_a_watch_id()
    {
        _stream.Tell(Watch("a", start: -1));
        Create(Watch("a"));

        var rejection = _sink.Updates[0];
        Assert.Equal((WatchUpdate.NoWatchId, Revision, true, true), (rejection.WatchId, rejection.HeaderRevision, rejection.Created, rejection.Canceled));
        Assert.Equal("etcdserver: mvcc: required revision has been compacted", rejection.CancelReason);
        Assert.Equal(0, _sink.Updates[1].WatchId);
    }

    [Fact]
    public void Periodic_progress_begins_at_the_start_revision()
    {
        Create(Watch("a", start: 3) with { ProgressNotify = true });
        Create(Watch("a") with { ProgressNotify = true });
        for (var i = 0; i < 3; i++)
        {
            _stream.Tell(NotifyProgress.Instance);
            Report(Revision);
            Put("b");
        }

        Assert.Equal([(1, 1), (1, 2), (0, 3), (1, 3)], Progress());
    }

    [Fact]
    public void Requested_progress_begins_at_the_highest_start_revision_of_the_stream()
    {
        Create(Watch("a"));
        Create(Watch("a", start: 3));
        for (var i = 0; i < 3; i++)
        {
            _stream.Tell(RequestProgress.Instance);
            Report(Revision);
            Progress();
            Put("b");
        }

        Assert.Equal([(WatchUpdate.NoWatchId, 3)], Progress());
    }

    [Fact]
    public void Requested_progress_resumes_when_the_watcher_of_the_future_is_cancelled()
    {
        Create(Watch("a"));
        Create(Watch("a", start: 100));
        _stream.Tell(new CancelWatch(1));
        ExpectMsg<LeaveLive>();
        _stream.Tell(RequestProgress.Instance);
        Report(Revision);

        Assert.Equal([(WatchUpdate.NoWatchId, 1)], Progress());
    }

    [Fact]
    public void Requested_progress_waits_for_a_hub_that_is_behind_the_start_revision()
    {
        Put("b");
        Create(Watch("a", start: 2));
        _stream.Tell(RequestProgress.Instance);
        Report(1);
        Report(2);

        Assert.Equal([(WatchUpdate.NoWatchId, 2)], Progress());
    }

    [Fact]
    public void Hub_defers_a_query_for_a_later_revision_until_the_next_batch()
    {
        Hub.Tell(new ProgressQuery(Token: 1, AtLeast: 2), TestActor);
        Hub.Tell(new ProgressQuery(Token: 2), TestActor);
        ExpectMsg(new ProgressAt(Token: 2, Revision: 1));
        Put("a");
        ExpectMsg(new ProgressAt(Token: 1, Revision: 2));
    }

    private void Create(CreateWatch watch)
    {
        _stream.Tell(watch);
        _stream.Tell(new JoinedLive(ExpectMsg<JoinLive>().Join, Revision));
    }

    private void Report(long revision) => _stream.Tell(new ProgressAt(ExpectMsg<ProgressQuery>().Token, revision));

    /// <summary>The notifications so far, once the stream has handled all earlier messages.</summary>
    private (long WatchId, long Revision)[] Progress()
    {
        _stream.Tell(NotifyProgress.Instance);
        ExpectMsg<ProgressQuery>();
        return [.. _sink.Updates.Where(static u => !u.Created && !u.Canceled).Select(static u => (u.WatchId, u.HeaderRevision))];
    }
}
