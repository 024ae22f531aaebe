namespace ActorEtcd.Watch;

/// <summary>
/// Bounds the marks that keep their events, for all streams together. Only the hub uses it. Invariant: after
/// <see cref="Trim"/>, they take at most <paramref name="bytesMax"/>, with their records.
/// </summary>
internal sealed class EventCache(long bytesMax)
{
    private const int MarkBytes = 128;

    /// <summary>Oldest first.</summary>
    private readonly Queue<(Mark Mark, long Bytes)> _marks = [];
    private long _bytes;

    /// <summary>How many of the marks were there at the last <see cref="Expire"/>.</summary>
    private int _old;

    public bool IsEmpty => _marks.Count == 0;

    public void Add(Mark mark)
    {
        var bytes = MarkBytes + (mark.Events is { } events ? events.HeapBytes + events.EncodedBytes : 0);
        _marks.Enqueue((mark, bytes));
        _bytes += bytes;
    }

    /// <summary>Called before a batch is added, so that the newest one is kept however large its values are.</summary>
    public void Trim()
    {
        while (_marks.TryPeek(out var oldest) && (_bytes > bytesMax || oldest.Mark.Events is null))
        {
            EvictOldest();
        }
    }

    /// <summary>Called at intervals, because events keep their segments on the disk after a defragmentation.</summary>
    public void Expire()
    {
        while (_old > 0)
        {
            EvictOldest();
        }

        Trim();
        _old = _marks.Count;
    }

    private void EvictOldest()
    {
        var (mark, bytes) = _marks.Dequeue();
        mark.Evict();
        _bytes -= bytes;
        _old = Math.Max(0, _old - 1);
    }
}
