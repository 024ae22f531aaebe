using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>
/// Marks the watchers that each published batch concerns, and wakes their streams.
/// <code>
/// EventsApplied     marks the matching watchers; all of them, for revisions whose changes it has not been told
/// StoreReplaced     marks all watchers
/// AuthChanged       passed on to every stream
/// OpenWatchStream   creates a WatchStreamActor
/// AddWatcher        marks the watcher for its history, and from then on for its events
/// RemoveWatcher     forgets the watcher
/// AwaitRevision     tells the stream the hub's position, once that has reached the revision
/// Measure           sent back to one stream at a time, until that sends Measured
/// ExpireCache       drops the events that nobody has fetched
/// Terminated        forgets the stream's watchers
/// </code>
/// Invariant: each event of a watcher, from its start through the hub's revision, lies within one of its marks.
/// </summary>
internal sealed class WatchHubActor : UntypedActor, IWithTimers
{
    public static readonly TimeSpan CacheInterval = TimeSpan.FromSeconds(5);

    private readonly ViewSource _views;
    private readonly WatchSettings _settings;
    private readonly WatcherGroups _groups;
    private readonly EventCache _cache;
    private readonly Dictionary<IActorRef, HubStream> _streams = [];

    // The streams that have marks in the batch, and those that await a revision.
    private readonly List<HubStream> _marked = [];
    private readonly List<HubStream> _awaiting = [];

    // The first has its turn. Measuring takes a thread for long, and many streams at once would hold up all writes.
    private readonly Queue<(IActorRef Stream, Measure Turn)> _measuring = [];
    private long _revision;
    private long _lastStream;
    private bool _isTimerSet;

    public WatchHubActor(ViewSource views, WatchSettings settings)
    {
        (_views, _settings, _revision) = (views, settings, views.Current.Revision);
        (_groups, _cache) = (new WatcherGroups(settings.CacheBytes), new EventCache(settings.CacheBytes));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ViewSource views, WatchSettings settings)
        => Akka.Actor.Props.Create(() => new WatchHubActor(views, settings));

    // A restarted stream would have lost its watchers. Stop it instead, so that the client reconnects and resumes.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        // Akka does not call PostStop on an actor that has failed to start.
        if (failure is ActorInitializationException)
        {
            _streams.GetValueOrDefault(Sender)?.Sink?.Complete();
        }

        return Directive.Stop;
    });

    // The next instance begins at the store's revision, after all streams have stopped.
    protected override void PreRestart(Exception reason, object message)
    {
        (message as IAwaitedRequest)?.Fail(EtcdError.Stopped);
        foreach (var stream in _streams.Values)
        {
            stream.Sink?.Complete();
        }

        base.PreRestart(reason, message);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case EventsApplied applied: Dispatch(applied); break;
            case AddWatcher add: Add(add); break;
            case RemoveWatcher remove: Remove(remove.Watcher); break;
            case AwaitRevision wanted: Await(wanted); break;
            case Measure measure: AwaitTurn(measure); break;
            case Measured: EndTurn(Sender); break;
            case OpenWatchStream open: Open(open); break;
            case StoreReplaced replaced: SkipTo(replaced.View.Revision); break;
            case AuthChanged changed: Broadcast(changed); break;
            case ExpireCache: Expire(); break;
            case Terminated terminated: Forget(terminated.ActorRef); break;
            default: Unhandled(message); break;
        }
    }

    private void Open(OpenWatchStream open)
    {
        var stream = Context.ActorOf(
            WatchStreamActor.Props(Self, _views, _settings, open.Sink),
            (++_lastStream).ToString(System.Globalization.CultureInfo.InvariantCulture));
        Register(stream).Sink = open.Sink;
        open.Reply.TryComplete(stream);
    }

    private HubStream Register(IActorRef actor)
    {
        if (!_streams.TryGetValue(actor, out var stream))
        {
            _streams[actor] = stream = new HubStream();
            Context.Watch(actor);
        }

        return stream;
    }

    private void Broadcast(AuthChanged changed)
    {
        foreach (var stream in _streams.Keys)
        {
            stream.Tell(changed);
        }
    }

    private void Add(AddWatcher add)
    {
        var (stream, watcher) = (Register(Sender), add.Watcher);
        (stream.Marks, stream.Added) = (add.Marks, watcher.Number);
        stream.Watchers.Add(watcher);
        _groups.Add(watcher, stream);
        if (watcher.Watch.StartRevision <= _revision)
        {
            stream.Batch.Add((watcher, new Mark(watcher.Watch.StartRevision, _revision, _revision)));
        }

        stream.Wake(_revision);
    }

    private void Remove(Watcher watcher)
    {
        if (_streams.TryGetValue(Sender, out var stream) && stream.Watchers.Remove(watcher))
        {
            _groups.Remove(watcher);
        }
    }

    private void Forget(IActorRef stopped)
    {
        if (_streams.Remove(stopped, out var stream))
        {
            foreach (var watcher in stream.Watchers)
            {
                _groups.Remove(watcher);
            }
        }

        EndTurn(stopped);
    }

    private void AwaitTurn(Measure measure)
    {
        // After a restart, the sender may be a stream that has stopped with the former instance.
        Register(Sender);
        _measuring.Enqueue((Sender, measure));
        if (_measuring.Count == 1)
        {
            Sender.Tell(measure);
        }
    }

    private void EndTurn(IActorRef stream)
    {
        if (!_measuring.TryPeek(out var first) || !first.Stream.Equals(stream))
        {
            return;
        }

        do
        {
            _measuring.Dequeue();
        }
        while (_measuring.TryPeek(out first) && !_streams.ContainsKey(first.Stream));
        first.Stream?.Tell(first.Turn);
    }

    private void Await(AwaitRevision wanted)
    {
        var stream = Register(Sender);
        if (wanted.Revision <= _revision)
        {
            stream.Wake(_revision);
            return;
        }

        if (stream.Awaited == 0)
        {
            _awaiting.Add(stream);
        }

        stream.Awaited = wanted.Revision;
    }

    private void Dispatch(EventsApplied applied)
    {
        // First, because the backlog outlives a restart.
        var (view, skipped) = (applied.View, applied.Backlog?.Remove(applied) ?? 0);
        SkipTo(view.UnreportedRevision > _revision ? view.Revision : applied.Changes[0].Revision.Main - 1);
        if (view.Revision > _revision)
        {
            Advance(view.Revision, _groups.Match(view, applied.Changes));
        }

        SkipTo(skipped);
    }

    private void SkipTo(long revision)
    {
        if (revision > _revision)
        {
            Advance(revision, _groups.MatchAll(_revision + 1, revision));
        }
    }

    private void Advance(long revision, List<WatcherGroup> matched)
    {
        _revision = revision;
        _cache.Trim();
        var watchers = 0;
        foreach (var group in matched)
        {
            // The response to the write may be waiting for this thread.
            watchers += group.Watchers.Count;
            if (watchers > InlineExecutor.MaxWaiting)
            {
                InlineExecutor.ReleaseWaitingWork();
            }

            var mark = group.MarkMatches(revision);
            _cache.Add(mark);
            foreach (var (watcher, stream) in group.Watchers)
            {
                if (stream.Batch.Count == 0)
                {
                    _marked.Add(stream);
                }

                stream.Batch.Add((watcher, mark));
            }
        }

        foreach (var stream in _marked)
        {
            stream.Wake(revision);
        }

        _marked.Clear();
        if (_awaiting.Count > 0)
        {
            _awaiting.RemoveAll(WakeIfReached);
        }

        ScheduleExpiry();
    }

    private bool WakeIfReached(HubStream stream)
    {
        if (stream.Awaited <= _revision)
        {
            stream.Awaited = 0;
            stream.Wake(_revision);
        }

        return stream.Awaited == 0;
    }

    private void Expire()
    {
        _isTimerSet = false;
        _cache.Expire();
        ScheduleExpiry();
    }

    private void ScheduleExpiry()
    {
        if (!_isTimerSet && !_cache.IsEmpty)
        {
            _isTimerSet = true;
            Timers.StartSingleTimer(ExpireCache.Instance, ExpireCache.Instance, CacheInterval);
        }
    }
}
