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
        => (_events, IsInMemory, _hold) = (events, isInMemory, hold);

    public static EventList Empty { get; } = Of();

    public int Count { get; private set; }

    public bool IsEmpty => Count == 0;

    public bool IsInMemory { get; }

    public long FirstRevision { get; private set; }

    public long LastRevision { get; private set; }

    /// <summary>The exact size of the events as fields of a <c>WatchResponse</c>.</summary>
    public long EncodedBytes { get; private set; }

    public long HeapBytes { get; private set; }

    public static EventList Of(params WatchEvent[] events) => new EventList(events, true, hold: null).Measure();

    /// <summary>Its owner must call <see cref="Measure"/> once, before it uses or shares the list.</summary>
    /// <param name="events">The same each time, unless it throws <see cref="EtcdException"/>.</param>
    /// <param name="hold">Keeps them readable, until the list is disposed.</param>
    public static EventList Reading(IEnumerable<WatchEvent> events, ViewHold? hold)
        => new(events, isInMemory: false, hold);

    public static long HeapBytesOf(WatchEvent happened) => EventBytes + happened.Key.Length;

    public static long EncodedBytesOf(WatchEvent happened) => Field(
        (happened.IsDelete ? 2 : 0)
        + Field(happened.Kv.Length)
        + (happened.PrevKv.IsEmpty ? 0 : Field(happened.PrevKv.Length)));

    public EventList Measure()
    {
        foreach (var happened in _events)
        {
            FirstRevision = Count++ == 0 ? happened.Revision : FirstRevision;
            LastRevision = happened.Revision;
            EncodedBytes += EncodedBytesOf(happened);
            HeapBytes += IsInMemory ? HeapBytesOf(happened) : 0;
        }

        return this;
    }

    public IEnumerator<WatchEvent> GetEnumerator() => _events.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public void Dispose() => _hold?.Dispose();

    private static long Field(long bytes) => 1 + Varint.Size((ulong)bytes) + bytes;
}
