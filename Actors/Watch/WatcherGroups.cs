using System.Collections.Immutable;
using ActorEtcd.Store;

namespace ActorEtcd.Watch;

/// <summary>Finds the groups that a batch concerns, and builds their events. Only the hub uses it.</summary>
/// <param name="bytesMax">The heap for the events of one batch. Groups beyond it read the store.</param>
internal sealed class WatcherGroups(long bytesMax)
{
    private static readonly List<WatcherGroup> NoGroups = [];

    private readonly Dictionary<WatchRange, List<WatcherGroup>> _byRange = [];

    /// <summary>Those of more than one key, so that an event costs only as much as the ranges that match it.</summary>
    private readonly IntervalTreap<List<WatcherGroup>> _intervals = new();

    /// <summary>The result of the last match. The caller must mark each of them before the next.</summary>
    private readonly List<WatcherGroup> _matched = [];

    /// <summary>The groups whose range holds the key that is being matched.</summary>
    private readonly List<WatcherGroup> _found = [];

    public void Add(Watcher watcher, HubStream stream)
    {
        var watch = watcher.Watch;
        if (!_byRange.TryGetValue(watch.Range, out var groups))
        {
            _byRange.Add(watch.Range, groups = new List<WatcherGroup>(capacity: 1));
            if (!watch.Range.IsSingleKey)
            {
                _intervals.Add(watch.Range, groups);
            }
        }

        if (groups.Find(group => group.Serves(watch)) is not { } own)
        {
            groups.Add(own = new WatcherGroup(watch));
        }

        own.Watchers.Add(watcher, stream);
    }

    public void Remove(Watcher watcher)
    {
        var groups = _byRange[watcher.Watch.Range];
        var own = groups.Find(group => group.Serves(watcher.Watch))!;
        own.Watchers.Remove(watcher);
        if (own.Watchers.Count == 0 && groups.Remove(own) && groups.Count == 0)
        {
            _byRange.Remove(watcher.Watch.Range);
            _intervals.Remove(watcher.Watch.Range);
        }
    }

    /// <summary>For revisions whose changes are not known.</summary>
    public List<WatcherGroup> MatchAll(long first, long last)
    {
        _matched.Clear();
        foreach (var group in _byRange.Values.SelectMany(static groups => groups))
        {
            group.Match(first, happened: null);
            group.Match(last, happened: null);
            _matched.Add(group);
        }

        return _matched;
    }

    /// <param name="view">The view that was published with the changes.</param>
    public List<WatcherGroup> Match(StoreView view, ImmutableArray<StoreChange> changes)
    {
        _matched.Clear();
        var room = bytesMax;
        foreach (var change in _byRange.Count == 0 ? [] : WatchEvents.ByKey(changes))
        {
            WatchEvent? bare = null, withPrevKv = null;
            _found.Clear();
            _found.AddRange(_byRange.GetValueOrDefault(new WatchRange(change.Key, default)) ?? NoGroups);
            _intervals.Find(change.Key, _found, static (found, groups) => found.AddRange(groups));
            foreach (var group in _found)
            {
                if (group.Watch.Filters(change.IsTombstone))
                {
                    continue;
                }

                if (!group.HasMatches)
                {
                    _matched.Add(group);
                }

                WatchEvent? happened = null;
                if (group.KeepsEvents && room > 0)
                {
                    bare ??= WatchEvents.Of(change);
                    happened = group.Watch.PrevKv ? withPrevKv ??= TryWithPrevKv(view, bare) : bare;
                    room -= EventList.HeapBytesOf(bare);
                }

                group.Match(change.Revision.Main, happened);
            }
        }

        return _matched;
    }

    private static WatchEvent? TryWithPrevKv(StoreView view, WatchEvent happened)
    {
        try
        {
            return WatchEvents.WithPrevKv(view, happened);
        }
        catch (SegmentCorruptedException)
        {
            // The streams meet it again in the store, and wait for its repair.
            return null;
        }
    }
}
