namespace ActorEtcd.Apply;

/// <summary>
/// Whether this member's disks have space. Each flag has one writer; any thread reads. While space is low, commands that add
/// data are refused, so that what is left serves the commands that free space. Reads continue.
/// </summary>
internal sealed class DiskSpace
{
    /// <summary>Two files of the WAL, which it can allocate between two looks at the volume.</summary>
    private const long LogSlackBytes = 128 << 20;

    private long _logAvailableBytes = long.MaxValue;
    private volatile bool _isLogFull;
    private volatile bool _isCheckpointOverdue;
    private volatile bool _isLogShort;
    private volatile bool _isLogLow;
    private volatile bool _isReserveShort;
    private volatile bool _isQuorumFull;

    /// <summary>A WAL write is waiting for disk space.</summary>
    public bool IsLogFull
    {
        get => _isLogFull;
        set => _isLogFull = value;
    }

    /// <summary>Checkpoints have failed for so long that the log behind the last one must not grow further.</summary>
    public bool IsCheckpointOverdue
    {
        get => _isCheckpointOverdue;
        set => _isCheckpointOverdue = value;
    }

    public bool IsFull => _isLogFull || _isLogLow || _isReserveShort || _isCheckpointOverdue;

    /// <summary>Null where there is no real disk. Set before the node starts.</summary>
    internal IDiskReserve? Reserve { get; set; }

    /// <summary>What was free for the WAL before it allocated its newest file.</summary>
    internal long LogAvailableBytes
    {
        get => Volatile.Read(ref _logAvailableBytes);
        set => Volatile.Write(ref _logAvailableBytes, value);
    }

    /// <summary>The WAL cannot preallocate its next file: an early checkpoint lets it delete old ones.</summary>
    internal bool IsLogShort
    {
        get => _isLogShort;
        set => _isLogShort = value;
    }

    /// <summary>The rest of the WAL is kept for commands that free space.</summary>
    internal bool IsLogLow
    {
        get => _isLogLow;
        set => _isLogLow = value;
    }

    /// <summary>The data volume cannot hold the reserve.</summary>
    internal bool IsReserveShort
    {
        get => _isReserveShort;
        set => _isReserveShort = value;
    }

    /// <summary>Every quorum includes a member whose disk is full.</summary>
    internal bool IsQuorumFull
    {
        get => _isQuorumFull;
        set => _isQuorumFull = value;
    }

    /// <summary>Only a checkpoint shortens the WAL, so a queue there must leave the space for two.</summary>
    internal bool HasRoomForQueue(long windowBytes) =>
        !IsFull && !IsLogShort && LogAvailableBytes >= (2 * windowBytes) + LogSlackBytes;
}
