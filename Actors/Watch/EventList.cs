using System.Collections;
using ActorEtcd.Store;
using ActorEtcd.Wire;

namespace ActorEtcd.Watch;

/// <summary>
/// The events of one response, in order. Either they are in memory, and watchers share them, or they are one large
/// revision that each enumeration reads from the store.
/// </summary>
internal sealed class EventList : IReadOnlyCollection<WatchEvent>, IDisposable
{
    /// <summary>The heap of an event without its key. Its records lie in segments.</summary>
    public const int EventBytes = 200;

    private readonly IEnumerable<WatchEvent> _events;
    private readonly ViewHold? _hold;

    private EventList(IEnumerable<WatchEvent> events, bool isInMemory, ViewHold? hold)
    {
        (_events, IsInMemory, _hold) = (events, isInMemory, hold);
        foreach (var happened in events)
        {
            FirstRevision = Count++ == 0 ? happened.Revision : FirstRevision;
            LastRevision = happened.Revision;
            EncodedBytes += EncodedBytesOf(happened);
            HeapBytes += isInMemory ? HeapBytesOf(happened) : 0;
        }
    }

    public static EventList Empty { get; } = Of();

    public int Count { get; }

    public bool IsEmpty => Count == 0;

    public bool IsInMemory { get; }

    public long FirstRevision { get; }

    public long LastRevision { get; }

    /// <summary>The exact size of the events as fields of a <c>WatchResponse</c>.</summary>
    public long EncodedBytes { get; }

    public long HeapBytes { get; }

    public static EventList Of(params WatchEvent[] events) => new(events, isInMemory: true, hold: null);

    /// <summary>Reads the events once, to measure them.</summary>
    /// <param name="events">The same each time, unless it throws <see cref="EtcdException"/>.</param>
    /// <param name="hold">Keeps them readable, until the list is disposed.</param>
    public static EventList Reading(IEnumerable<WatchEvent> events, ViewHold? hold)
        => new(events, isInMemory: false, hold);

    public static long HeapBytesOf(WatchEvent happened) => EventBytes + happened.Key.Length;

    public static long EncodedBytesOf(WatchEvent happened) => Field(
        (happened.IsDelete ? 2 : 0)
        + Field(happened.Kv.Length)
        + (happened.PrevKv.IsEmpty ? 0 : Field(happened.PrevKv.Length)));

    public IEnumerator<WatchEvent> GetEnumerator() => _events.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public void Dispose() => _hold?.Dispose();

    private static long Field(long bytes) => 1 + Varint.Size((ulong)bytes) + bytes;
}
