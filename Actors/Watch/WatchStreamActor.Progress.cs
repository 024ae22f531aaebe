using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>Progress notifications. A client resumes after the reported revision, so one overtakes no event.</summary>
internal sealed partial class WatchStreamActor
{
    // The watchers that were created with a start revision that the store had not reached.
    private readonly SortedSet<(long Start, long Id)> _futureStarts = [];
    private long _lastCreatedAt;

    // How far the marks reach that the stream has taken, and the revision that it has last asked the hub for.
    private HubPosition _position;
    private long _awaited;

    // The store's revision at the request and at the interval that are not served yet; 0 for none.
    private long _progressAt;
    private long _notifyAt;

    private void ReportProgress()
    {
        // Without watchers each request gets its response, so a client that reads none is soon no longer read.
        if (_isPaused && _watchers.Count > 0)
        {
            return;
        }

        if (_notifyAt > 0 && HasReached(_notifyAt))
        {
            _notifyAt = 0;
            NotifyIdleWatchers();
        }

        if (_progressAt > 0)
        {
            RespondWithProgress();
        }
    }

    // The response covers all watchers of the stream, so it must not lie below the start of any.
    private void RespondWithProgress()
    {
        var lowest = Math.Max(_progressAt, Math.Max(_lastCreatedAt, _futureStarts.Max.Start));
        var revision = _views.Current.Revision;
        if (lowest > revision)
        {
            _progressAt = 0;
        }
        else if (_watchers.Count == 0 || (HasReached(lowest) && _position.Watchers == _created && _behind == 0))
        {
            _progressAt = 0;
            Write(new WatchUpdate(WatchUpdate.NoWatchId, _watchers.Count == 0 ? revision : _position.Revision));
        }
    }

    private void NotifyIdleWatchers()
    {
        foreach (var watcher in _watchers.Values)
        {
            if (watcher is { Watch.ProgressNotify: true, IsBusy: false } && watcher.CanReportProgress(_position))
            {
                Write(new WatchUpdate(watcher.Watch.WatchId, _position.Revision));
            }

            watcher.IsBusy = false;
        }
    }

    // The hub wakes a stream only for its own events, unless it is asked.
    private bool HasReached(long revision)
    {
        if (revision > Math.Max(_position.Revision, _awaited))
        {
            _hub.Tell(new AwaitRevision(_awaited = revision));
        }

        return _position.Revision >= revision;
    }
}
