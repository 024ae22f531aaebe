using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>
/// What the hub has for one stream: a position for each watcher that has new events. It grows with the watchers and not
/// with the events, and the stream's mailbox holds at most one <see cref="Wake"/>. Thread-safe.
/// </summary>
internal sealed class MarkedWatchers(IActorRef stream)
{
    private readonly Lock _gate = new();
    private readonly List<Watcher> _marked = [];
    private HubPosition _position;
    private bool _isAwake;

    /// <summary>Adds all marks up to the position at once, and wakes the stream.</summary>
    public void Add(ReadOnlySpan<(Watcher Watcher, Mark Mark)> marks, HubPosition position)
    {
        lock (_gate)
        {
            foreach (var (watcher, mark) in marks)
            {
                if (watcher.Marked.First is null)
                {
                    _marked.Add(watcher);
                }

                watcher.Marked = (watcher.Marked.First ?? mark, mark.Last);
            }

            _position = position;
        }

        WakeStream();
    }

    public void WakeStream()
    {
        if (!Interlocked.Exchange(ref _isAwake, true))
        {
            stream.Tell(Wake.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>The response to a <see cref="Wake"/>.</summary>
    /// <param name="take">Gets each watcher, its first mark, and the revision at which its last one ends.</param>
    public HubPosition Take(Action<Watcher, Mark, long> take)
    {
        Volatile.Write(ref _isAwake, false);
        lock (_gate)
        {
            foreach (var watcher in _marked)
            {
                take(watcher, watcher.Marked.First!, watcher.Marked.Until);
                watcher.Marked = default;
            }

            _marked.Clear();
            return _position;
        }
    }
}

/// <summary>The stream's first so many watchers have all their marks through the revision, and no later one.</summary>
internal readonly record struct HubPosition(long Revision, long Watchers);
