using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>
/// Owns the watchers of one client stream. Each watcher receives every event in its range from its start revision, in order, exactly
/// once, in whole revisions. Watchers that the hub has marked take turns, for as long as the sink has capacity.
/// <code>
/// CreateWatch       creates a watcher or rejects the request
/// CancelWatch       cancels a watcher; an unknown ID is ignored, as in etcd
/// Wake              takes the hub's marks, and gives some turns
/// ReadAgain         retries a watcher that hit a corrupt record or a store without its index
/// Measure           sends a large revision, in the turn that the hub has given
/// AuthChanged       cancels the watchers that have lost their permission
/// SinkDrained       lets the watchers send again
/// RequestProgress   responds once no watcher is behind; ignored while a start revision lies in the future
/// NotifyProgress    notifies idle watchers that requested progress
/// </code>
/// The actor holds no events, only positions. If it fails, the stream closes and the client reconnects and resumes.
/// </summary>
internal sealed partial class WatchStreamActor : UntypedActor, IWithTimers
{
    // Bounds the memory for a client that never cancels its compacted watchers.
    private const int CompactedIdsMax = 1024;

    private readonly IActorRef _hub;
    private readonly ViewSource _views;
    private readonly WatchSettings _settings;
    private readonly IWatchSink _sink;
    private readonly MarkedWatchers _marks;
    private readonly SortedDictionary<long, Watcher> _watchers = [];

    // IDs of watchers cancelled by compaction. As in etcd, an ID stays reserved until the client cancels it.
    private readonly HashSet<long> _compactedIds = [];
    private long _nextId;

    // The number of watchers that were ever created.
    private long _created;
    private bool _isPaused;

    // Watchers are cancelled after the current message, because its handler may still be working on them.
    private bool _mayHaveRefused;

    public WatchStreamActor(IActorRef hub, ViewSource views, WatchSettings settings, IWatchSink sink)
    {
        (_hub, _views, _settings, _sink) = (hub, views, settings, sink);
        (_marks, _follow) = (new MarkedWatchers(Self), Follow);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef hub, ViewSource views, WatchSettings settings, IWatchSink sink)
        => Akka.Actor.Props.Create(() => new WatchStreamActor(hub, views, settings, sink));

    protected override void PostStop()
    {
        CountSlow(0);
        _large?.Dispose();
        _sink.Complete();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Wake: GiveTurns(); break;
            case CreateWatch create: Create(create); break;
            case CancelWatch cancel: Cancel(cancel.WatchId); break;
            case ReadAgain again: _seeking.Enqueue(again.Watcher); break;
            case Measure turn: SendLarge(turn.Watcher); break;
            case SinkDrained: _isPaused = false; break;
            case RequestProgress: _progressAt = _views.Current.Revision; break;
            case NotifyProgress: _notifyAt = _views.Current.Revision; break;
            case AuthChanged: _mayHaveRefused = true; break;
            default: Unhandled(message); break;
        }

        if (_mayHaveRefused)
        {
            CancelRefused();
        }

        ReportProgress();
        CountSlow(_behind);
        if (HasTurns)
        {
            // Through the mailbox, so that requests and other actors are served in between.
            _marks.WakeStream();
        }
    }

    private void Create(CreateWatch create)
    {
        if (create.StartRevision < 0)
        {
            Refuse("etcdserver: mvcc: required revision has been compacted");
            return;
        }

        if (create.Range.IsEmpty)
        {
            Refuse("mvcc: watcher range is empty");
            return;
        }

        var id = create.WatchId;
        if (id == 0)
        {
            while (IsTaken(_nextId))
            {
                _nextId++;
            }

            id = _nextId++;
        }
        else if (IsTaken(id))
        {
            Refuse("mvcc: duplicate watch ID provided on the WatchStream");
            return;
        }

        (_sink as IWatcherObserver)?.Added(id, create.Range.Start);
        var revision = _views.Current.Revision;
        Write(new WatchUpdate(id, revision) { Created = true });
        var start = create.StartRevision > 0 ? create.StartRevision : revision + 1;
        var watcher = new Watcher(create with { WatchId = id, StartRevision = start }, ++_created)
        {
            RequestedStart = create.StartRevision,
        };
        _watchers.Add(id, watcher);
        _mayHaveRefused |= watcher.Refusal != EtcdError.None;
        _lastCreatedAt = revision;
        if (create.StartRevision > revision)
        {
            _futureStarts.Add((create.StartRevision, id));
        }

        if (create.ProgressNotify && !Timers.IsTimerActive(NotifyProgress.Instance))
        {
            Timers.StartPeriodicTimer(NotifyProgress.Instance, NotifyProgress.Instance, _settings.ProgressNotifyInterval);
        }

        _hub.Tell(new AddWatcher(watcher, _marks));
    }

    private bool IsTaken(long id) => _watchers.ContainsKey(id) || _compactedIds.Contains(id);

    private void Refuse(string reason) => Write(new WatchUpdate(WatchUpdate.NoWatchId, _views.Current.Revision)
    {
        Created = true,
        Canceled = true,
        CancelReason = reason,
    });

    private void Cancel(long id)
    {
        if (_watchers.TryGetValue(id, out var watcher))
        {
            Write(new WatchUpdate(id, _views.Current.Revision) { Canceled = true });
            End(watcher);
        }
        else if (_compactedIds.Remove(id))
        {
            Write(new WatchUpdate(id, _views.Current.Revision) { Canceled = true });
        }
    }

    private void CancelRefused()
    {
        _mayHaveRefused = false;
        foreach (var watcher in _watchers.Values.Where(static watcher => watcher.Refusal != EtcdError.None).ToArray())
        {
            Write(new WatchUpdate(watcher.Watch.WatchId, _views.Current.Revision) { Canceled = true, Refusal = watcher.Refusal });
            End(watcher);
        }
    }

    private void CancelCompacted(Watcher watcher, StoreView view)
    {
        // As in etcd, this response has no header revision.
        Write(new WatchUpdate(watcher.Watch.WatchId, HeaderRevision: 0) { Canceled = true, CompactRevision = view.CompactRevision });
        End(watcher);
        if (_compactedIds.Count < CompactedIdsMax)
        {
            _compactedIds.Add(watcher.Watch.WatchId);
        }
    }

    private void End(Watcher watcher)
    {
        _behind -= watcher.IsBehind ? 1 : 0;
        (watcher.IsEnded, watcher.Mark) = (true, null);
        _hub.Tell(new RemoveWatcher(watcher));
        _watchers.Remove(watcher.Watch.WatchId);
        _futureStarts.Remove((watcher.RequestedStart, watcher.Watch.WatchId));
        (_sink as IWatcherObserver)?.Removed(watcher.Watch.WatchId);
        DropEndedTurns();
    }

    private void Write(WatchUpdate update) => _isPaused |= !_sink.Write(update);
}
