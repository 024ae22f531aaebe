using ActorEtcd.Messages;
using Akka.Actor;

namespace ActorEtcd.V2;

/// <summary>
/// Delivers v2 store events to watchers (etcd: <c>v2store/watcher_hub.go</c>).
/// <code>
/// V2Applied    notifies every matching watcher; a bump closes all
/// V2Replaced   replays missed events from the history; closes watchers that it no longer covers
/// V2Watch      responds from the history if it has a match; otherwise, or for a stream, registers the watcher
/// V2Unwatch    removes the watcher
/// </code>
/// A non-streaming watcher is closed after its first event. A watcher with a full buffer is closed too, and its client resumes from the
/// next index. As in etcd, a stream on a directory receives that directory's deletion twice: once as a removed node and once as part of
/// the event's path. Invariant: the state that new watches are checked against contains exactly the events already delivered.
/// </summary>
internal sealed class V2WatchHubActor(V2Source source) : UntypedActor
{
    private readonly Dictionary<string, List<Subscription>> _byPath = new(StringComparer.Ordinal);
    private readonly Dictionary<IV2Watcher, Subscription> _byWatcher = [];
    private V2State _state = source.State;

    public static Props Props(V2Source source) => Akka.Actor.Props.Create(() => new V2WatchHubActor(source));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case V2Applied applied: Follow(applied); break;
            case V2Replaced replaced: Replace(replaced.State); break;
            case V2Watch watch: BeginOrEnd(watch); break;
            case V2Unwatch unwatch: Unsubscribe(unwatch.Watcher); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop() => EndAll();

    private void EndAll()
    {
        foreach (var watcher in _byWatcher.Keys)
        {
            watcher.Ended();
        }

        _byWatcher.Clear();
        _byPath.Clear();
        source.Watchers = 0;
    }

    private void BeginOrEnd(V2Watch watch)
    {
        try
        {
            Begin(watch);
        }
        catch (Exception) when (!_byWatcher.ContainsKey(watch.Watcher))
        {
            // PostStop ends only the watchers that are registered.
            watch.Watcher.Ended();
            throw;
        }
    }

    private void Begin(V2Watch watch)
    {
        source.CountWatchRequest();
        var since = watch.Since == 0 ? _state.Index + 1 : watch.Since;
        var (storeEvent, error) = _state.History.Find(watch.Path, watch.IsRecursive, since, _state.Index);
        if (error is not null)
        {
            watch.Watcher.Refused(error);
            return;
        }

        watch.Watcher.Started(_state.Index);
        if (storeEvent is not null && !watch.IsStream)
        {
            watch.Watcher.TryPush(storeEvent);
            watch.Watcher.Ended();
            return;
        }

        var waiting = new Subscription(watch, Math.Max(since, _state.Index + 1)) { Next = since };
        _byWatcher.Add(watch.Watcher, waiting);
        if (!_byPath.TryGetValue(watch.Path, out var others))
        {
            _byPath.Add(watch.Path, others = []);
        }

        others.Add(waiting);
        CatchUp(waiting);
        source.Watchers = _byWatcher.Count;
    }

    private void Follow(V2Applied applied)
    {
        _state = applied.State;
        if (_byWatcher.Count == 0)
        {
            return;
        }

        foreach (var notice in applied.Notices)
        {
            if (notice.IsBump)
            {
                EndAll();
            }

            foreach (var removed in notice.Removed)
            {
                Notify(notice.Event, removed, isRemoved: true);
            }

            NotifyPath(notice.Event);
        }
    }

    // Notifies the node's own watchers and the recursive watchers of its ancestors.
    private void NotifyPath(V2Event storeEvent)
    {
        Notify(storeEvent, "/", isRemoved: false);
        var path = storeEvent.Node.Key;
        for (var end = path.IndexOf('/', 1); end > 0; end = path.IndexOf('/', end + 1))
        {
            Notify(storeEvent, path[..end], isRemoved: false);
        }

        Notify(storeEvent, path, isRemoved: false);
    }

    private void Notify(V2Event storeEvent, string watched, bool isRemoved)
    {
        if (!_byPath.TryGetValue(watched, out var waiting))
        {
            return;
        }

        var isItself = storeEvent.Node.Key == watched;
        if (!isItself && V2Path.IsHiddenBelow(watched, storeEvent.Node.Key))
        {
            return;
        }

        foreach (var one in waiting.ToArray())
        {
            if ((one.Watch.IsRecursive || isItself || isRemoved) && storeEvent.Node.ModifiedIndex >= one.Since)
            {
                Push(one, storeEvent);
            }
        }
    }

    private void Push(Subscription waiting, V2Event storeEvent)
    {
        var isAccepted = waiting.Watch.Watcher.TryPush(storeEvent);
        if (!isAccepted || !waiting.Watch.IsStream)
        {
            Unsubscribe(waiting.Watch.Watcher);
            waiting.Watch.Watcher.Ended();
        }
        else
        {
            waiting.Next = storeEvent.Node.ModifiedIndex + 1;
        }
    }

    private void Replace(V2State state)
    {
        _state = state;
        foreach (var waiting in _byWatcher.Values.ToArray())
        {
            CatchUp(waiting);
        }
    }

    private void CatchUp(Subscription waiting)
    {
        while (_byWatcher.ContainsKey(waiting.Watch.Watcher) && waiting.Next <= _state.Index)
        {
            var (storeEvent, error) = _state.History.Find(waiting.Watch.Path, waiting.Watch.IsRecursive, waiting.Next, _state.Index);
            if (error is not null)
            {
                Unsubscribe(waiting.Watch.Watcher);
                waiting.Watch.Watcher.Ended();
                return;
            }

            if (storeEvent is null)
            {
                return;
            }

            Push(waiting, storeEvent);
        }
    }

    private void Unsubscribe(IV2Watcher watcher)
    {
        if (!_byWatcher.Remove(watcher, out var waiting))
        {
            return;
        }

        var others = _byPath[waiting.Watch.Path];
        others.Remove(waiting);
        if (others.Count == 0)
        {
            _byPath.Remove(waiting.Watch.Path);
        }

        source.Watchers = _byWatcher.Count;
    }

    private sealed class Subscription(V2Watch watch, ulong since)
    {
        public V2Watch Watch { get; } = watch;

        /// <summary>The first index that it takes from a notice. After a restart, older ones may still wait.</summary>
        public ulong Since { get; } = since;

        /// <summary>All matching events below this index have been delivered.</summary>
        public ulong Next { get; set; }
    }
}
