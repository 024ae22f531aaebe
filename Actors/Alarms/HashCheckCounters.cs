namespace ActorEtcd.Alarms;

/// <summary>Counters of hash checks and scrubbing since start. Each can be read from any thread.</summary>
internal sealed class HashCheckCounters
{
    private long _comparisons;
    private long _differences;
    private long _verifiedBytes;
    private long _repaired;

    /// <summary>Peer responses that were compared with this member's data.</summary>
    public long Comparisons => Volatile.Read(ref _comparisons);

    /// <summary>Comparisons that found a difference.</summary>
    public long Differences => Volatile.Read(ref _differences);

    /// <summary>Bytes of sealed segments that were read back with a valid checksum.</summary>
    public long VerifiedBytes => Volatile.Read(ref _verifiedBytes);

    /// <summary>Corrupt segments that were repaired from peers, or purged.</summary>
    public long Mended => Volatile.Read(ref _repaired);

    internal void CountRepaired() => Interlocked.Increment(ref _repaired);

    internal void CountComparison(bool isDifferent)
    {
        Volatile.Write(ref _comparisons, _comparisons + 1);
        Volatile.Write(ref _differences, _differences + (isDifferent ? 1 : 0));
    }

    internal void CountVerified(long bytes) => Volatile.Write(ref _verifiedBytes, _verifiedBytes + bytes);
}
