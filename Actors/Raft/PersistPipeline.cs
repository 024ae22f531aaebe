namespace ActorEtcd.Raft;

/// <summary>
/// The writes that Raft has asked for and the log has not acknowledged, in order, and the messages that must
/// not leave before them. One sequence covers terms, votes and entries, so "durable up to here" is one number.
/// </summary>
internal sealed class PersistPipeline
{
    /// <summary>Roughly the memory that a waiting write takes besides its entries.</summary>
    private const int WriteOverheadBytes = 512;

    private readonly Queue<Write> _writes = new();
    private readonly Queue<(long Sequence, PeerMessage Message)> _deferred = new();
    private (long Sequence, PeerMessage? Message) _lastDeferred;
    private TimeSpan _movedAt;

    /// <summary>The number of the newest write asked for.</summary>
    public long Requested { get; private set; }

    /// <summary>Everything up to this number is on disk.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>The memory held by the writes that are not on disk yet.</summary>
    public long Bytes { get; private set; }

    public bool IsIdle => Requested == Acknowledged;

    /// <summary>
    /// Since when writes have been pending without any completing; null if none is pending. A slow disk that still completes writes
    /// keeps resetting this.
    /// </summary>
    public TimeSpan? WaitingSince => _writes.TryPeek(out var oldest) ? (oldest.At > _movedAt ? oldest.At : _movedAt) : null;

    /// <summary>Numbers a write. <paramref name="lastIndex"/> is the last entry that it makes durable, or 0.</summary>
    public long Request(long lastIndex, long bytes, TimeSpan now)
    {
        Requested++;
        _writes.Enqueue(new Write { Sequence = Requested, LastIndex = lastIndex, At = now, Bytes = bytes + WriteOverheadBytes });
        Bytes += bytes + WriteOverheadBytes;
        return Requested;
    }

    /// <summary>
    /// Entries from the index on were replaced. If the writes under way kept their indexes, the new entries would count
    /// as durable when only the old ones are, and a crash could lose an entry that was committed on that basis.
    /// </summary>
    public void Truncated(long fromIndex)
    {
        foreach (var write in _writes)
        {
            write.LastIndex = Math.Min(write.LastIndex, fromIndex - 1);
        }
    }

    /// <summary>Holds the message back until every write asked for so far is on disk.</summary>
    public void Defer(PeerMessage message)
    {
        // A leader repeats its empty append for as long as the disk hangs, so equal responses would pile up here.
        if (_lastDeferred != (Requested, message))
        {
            _lastDeferred = (Requested, message);
            _deferred.Enqueue((Requested, message));
        }
    }

    /// <summary>Notes the acknowledgement and returns the last entry that it made durable, or 0.</summary>
    public long Acknowledge(long sequence, TimeSpan now)
    {
        Invariant.Check(sequence <= Requested, $"write {sequence} was acknowledged, only {Requested} were asked for");
        Acknowledged = Math.Max(Acknowledged, sequence);
        _movedAt = now;
        var lastIndex = 0L;
        while (_writes.TryPeek(out var oldest) && oldest.Sequence <= Acknowledged)
        {
            lastIndex = Math.Max(lastIndex, oldest.LastIndex);
            Bytes -= oldest.Bytes;
            _writes.Dequeue();
        }

        return lastIndex;
    }

    public bool TryRelease(out PeerMessage message)
    {
        if (_deferred.TryPeek(out var oldest) && oldest.Sequence <= Acknowledged)
        {
            message = oldest.Message;
            _deferred.Dequeue();
            return true;
        }

        message = null!;
        return false;
    }

    /// <summary>The message that would be released next, if any.</summary>
    public PeerMessage? NextReleasable =>
        _deferred.TryPeek(out var oldest) && oldest.Sequence <= Acknowledged ? oldest.Message : null;

    private sealed class Write
    {
        public required long Sequence { get; init; }

        public required long LastIndex { get; set; }

        public required TimeSpan At { get; init; }

        public required long Bytes { get; init; }
    }
}
