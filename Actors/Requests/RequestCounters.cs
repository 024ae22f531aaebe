namespace ActorEtcd.Requests;

/// <summary>What the request batcher counts, readable from any thread. Written by it alone.</summary>
internal sealed class RequestCounters
{
    private long _pending;
    private long _failed;
    private long _quotaRefusals;
    private long _failedReads;
    private long _slowReads;

    /// <summary>Whether so many reads wait that users must take turns. Below that, turns only cost time.</summary>
    public bool HasReadBacklog { get; set; }

    /// <summary>Commands whose outcome is awaited.</summary>
    public long Pending
    {
        get => Volatile.Read(ref _pending);
        internal set => Volatile.Write(ref _pending, value);
    }

    /// <summary>Commands that were refused for load or ran out of time, since the start.</summary>
    public long Failed
    {
        get => Volatile.Read(ref _failed);
        internal set => Volatile.Write(ref _failed, value);
    }

    /// <summary>Linearizable reads that ran out of time, since the start.</summary>
    public long FailedReads
    {
        get => Volatile.Read(ref _failedReads);
        internal set => Volatile.Write(ref _failedReads, value);
    }

    /// <summary>Read rounds that were refused, and reads that ran out of time, since the start.</summary>
    public long SlowReads
    {
        get => Volatile.Read(ref _slowReads);
        internal set => Volatile.Write(ref _slowReads, value);
    }

    /// <summary>Commands of this member that a prefix quota refused.</summary>
    public long QuotaRefusals
    {
        get => Volatile.Read(ref _quotaRefusals);
        set => Volatile.Write(ref _quotaRefusals, value);
    }
}
