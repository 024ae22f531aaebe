namespace ActorEtcd.Watch;

/// <summary>
/// Revisions in which the watchers of one <see cref="WatcherGroup"/> may have events. They have none between a mark and
/// the next. While the <see cref="EventCache"/> keeps it, a mark saves them the reading of the store. Thread-safe.
/// </summary>
/// <param name="events">Null if they must be read from the store.</param>
/// <param name="readers">The number of watchers that get the mark.</param>
internal sealed class Mark(long first, long last, long headerRevision, EventList? events = null, int readers = 0)
{
    private volatile EventList? _events = events;
    private volatile Mark? _next;
    private int _readers = readers;

    public long First => first;

    public long Last => last;

    /// <summary>The store's revision when the events were published.</summary>
    public long HeaderRevision => headerRevision;

    public EventList? Events => _events;

    public void Append(Mark next) => _next = next;

    /// <summary>Called by each watcher that has taken the events. The last one frees them.</summary>
    /// <returns>The group's next mark; null if there is none yet, or if this one has left the cache.</returns>
    public Mark? Pass()
    {
        var next = _next;
        if (Interlocked.Decrement(ref _readers) == 0)
        {
            _events = null;
        }

        return next;
    }

    /// <summary>Leaves only the position, so that a watcher which stays here keeps nothing else alive.</summary>
    public void Evict() => (_events, _next) = (null, null);
}
