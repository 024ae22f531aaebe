using System.Collections.Immutable;

namespace ActorEtcd.V2;

/// <summary>
/// An immutable window of recent events, for watches that start at a past index (etcd: <c>v2store/event_history.go</c>). Every index
/// has exactly one event.
/// </summary>
internal sealed record V2History(ImmutableList<V2Event> Events)
{
    public const int EventsMax = 1000;

    /// <summary>
    /// The memory limit of the history. An event can hold two values of the maximum request size, so above this limit the oldest events
    /// are evicted even if there are fewer than <see cref="EventsMax"/>.
    /// </summary>
    public const long BytesMax = 128L * 1024 * 1024;

    private const int EventBytes = 256;

    public static readonly V2History Empty = new(ImmutableList<V2Event>.Empty);

    /// <summary>An upper bound on the events' memory use. They share strings with each other and with the tree.</summary>
    public long Bytes { get; init; } = Events.Sum(SizeOf);

    /// <summary>The index of the oldest event; 0 if the history is empty.</summary>
    public ulong First => Events.IsEmpty ? 0 : Events[0].Node.ModifiedIndex;

    public ulong Last => Events.IsEmpty ? 0 : Events[^1].Node.ModifiedIndex;

    public V2History With(V2Event added) => With(added, BytesMax);

    /// <summary>The history is not part of the state's digest, so members may keep different amounts.</summary>
    internal V2History With(V2Event added, long bytesMax)
    {
        Invariant.Check(
            Events.IsEmpty || added.Node.ModifiedIndex == Last + 1, $"event {added.Node.ModifiedIndex} does not follow event {Last}");
        var (events, bytes) = (Events.Add(added), Bytes + SizeOf(added));
        while (events.Count > EventsMax || (bytes > bytesMax && events.Count > 1))
        {
            bytes -= SizeOf(events[0]);
            events = events.RemoveAt(0);
        }

        return this with { Events = events, Bytes = bytes };
    }

    /// <summary>Finds the first event at or after <paramref name="from"/> that matches a watch on the path.</summary>
    /// <returns>The event; an error if that index has been evicted; or neither if no event matches yet.</returns>
    public (V2Event? Event, V2Error? Error) Find(string path, bool isRecursive, ulong from, ulong storeIndex)
    {
        if (from < First)
        {
            return (null, new V2Error(V2ErrorCode.EventIndexCleared, $"the requested history has been cleared [{First}/{from}]", storeIndex));
        }

        for (var i = from > Last || Events.IsEmpty ? Events.Count : (int)(from - First); i < Events.Count; i++)
        {
            if (Matches(Events[i], path, isRecursive))
            {
                return (Events[i] with { StoreIndex = storeIndex }, null);
            }
        }

        return (null, null);
    }

    private static long SizeOf(V2Event storeEvent) => EventBytes + SizeOf(storeEvent.Node) + SizeOf(storeEvent.PrevNode);

    private static long SizeOf(V2NodeView? node)
        => node is null ? 0 : ((long)node.Key.Length + (node.Value?.Length ?? 0)) * sizeof(char);

    // As in etcd, hidden nodes are filtered from live notifications but not from history lookups.
    private static bool Matches(V2Event storeEvent, string path, bool isRecursive)
    {
        if (storeEvent.IsRefresh)
        {
            return false;
        }

        var key = storeEvent.Node.Key;
        if (key == path || (isRecursive && key.StartsWith(path.EndsWith('/') ? path : path + "/", StringComparison.Ordinal)))
        {
            return true;
        }

        return storeEvent is { Action: V2Action.Delete or V2Action.Expire, PrevNode: { IsDirectory: true } gone }
            && path.StartsWith(gone.Key, StringComparison.Ordinal);
    }
}
