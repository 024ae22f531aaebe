namespace ActorEtcd.Watch;

/// <summary>
/// The watchers that get the same events, so that the hub matches and builds those once. Only the hub uses it.
/// </summary>
/// <param name="watch">The request of one of them.</param>
internal sealed class WatcherGroup(CreateWatch watch)
{
    // The batch that is being matched: the first and last revision with an event, or 0, and the events that are kept.
    private long _first;
    private long _last;
    private List<WatchEvent>? _events;

    private Mark? _newest;

    public CreateWatch Watch => watch;

    public Dictionary<Watcher, HubStream> Watchers { get; } = [];

    public bool HasMatches => _first > 0;

    /// <summary>Whether the next match of this batch would keep its event.</summary>
    public bool KeepsEvents => !HasMatches || _events is not null;

    public bool Serves(CreateWatch other)
        => (other.NoPut, other.NoDelete, other.PrevKv) == (watch.NoPut, watch.NoDelete, watch.PrevKv);

    /// <param name="happened">Null makes the watchers read all of this batch from the store.</param>
    public void Match(long revision, WatchEvent? happened)
    {
        _events = happened is null ? null : HasMatches ? _events : [];
        _events?.Add(happened!);
        (_first, _last) = (HasMatches ? _first : revision, revision);
    }

    /// <summary>Ends the batch.</summary>
    public Mark MarkMatches(long headerRevision)
    {
        var events = _events is null ? null : EventList.Of([.. _events]);
        var mark = new Mark(_first, _last, headerRevision, events, Watchers.Count);
        _newest?.Append(mark);
        (_newest, _first, _events) = (mark, 0, null);
        return mark;
    }
}
