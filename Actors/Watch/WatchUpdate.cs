namespace ActorEtcd.Watch;

/// <summary>One response on a watch stream (etcd: <c>WatchResponse</c>).</summary>
internal sealed record WatchUpdate(long WatchId, long HeaderRevision)
{
    /// <summary>The watch ID of responses that belong to no watcher: rejected create requests and stream-wide progress.</summary>
    public const long NoWatchId = -1;

    /// <summary>The heap of a response without its events.</summary>
    private const int OwnBytes = 160;

    /// <summary>The fragments of a large revision are not charged to anybody, so they are small.</summary>
    private const int ReadFragmentEvents = 64;

    public bool Created { get; init; }

    public bool Canceled { get; init; }

    public string CancelReason { get; init; } = string.Empty;

    /// <summary>Why the watcher was cancelled, if it has lost its permission.</summary>
    public EtcdError Refusal { get; init; }

    /// <summary>If non-zero, the watcher was cancelled because it needs history before this compact revision.</summary>
    public long CompactRevision { get; init; }

    /// <summary>Whether this response is a fragment that the next response continues.</summary>
    public bool Fragment { get; init; }

    /// <summary>If non-zero, the client must get it in <see cref="Fragments"/> of at most this size.</summary>
    public int FragmentBytes { get; init; }

    public EventList Events { get; init; } = EventList.Empty;

    public long HeapBytes => OwnBytes + Events.HeapBytes;

    /// <summary>What the response counts in a sink: its heap, and the records that it keeps alive.</summary>
    public long Size => HeapBytes + Events.EncodedBytes;

    /// <summary>
    /// A larger event gets its own fragment. All but the last have the flag (etcd: <c>sendFragments</c>).
    /// </summary>
    public IEnumerable<WatchUpdate> Fragments()
    {
        var (part, bytes) = (new List<WatchEvent>(), 0L);
        foreach (var happened in Events)
        {
            bytes += EventList.EncodedBytesOf(happened);
            if (part.Count > 0 && (bytes > FragmentBytes || (!Events.IsInMemory && part.Count == ReadFragmentEvents)))
            {
                yield return this with { Events = EventList.Of([.. part]), FragmentBytes = 0, Fragment = true };
                part.Clear();
                bytes = EventList.EncodedBytesOf(happened);
            }

            part.Add(happened);
        }

        yield return this with { Events = EventList.Of([.. part]), FragmentBytes = 0 };
    }
}
