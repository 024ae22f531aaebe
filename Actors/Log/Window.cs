namespace ActorEtcd.Log;

/// <summary>
/// How many committed entries a member can still take before its slowest stage is too far behind. Uncommitted entries
/// do not count. Waiting cannot free them, so a window that they had filled would keep out the entry that commits them.
/// </summary>
/// <param name="Bytes">The size of the window.</param>
/// <param name="FreeBytes">What is left of it. The last entry that was let in can make it negative.</param>
/// <param name="CommitIndex">The free bytes are for the entries after this one.</param>
internal readonly record struct Window(long Bytes, long FreeBytes, long CommitIndex)
{
    /// <summary>Roughly the memory that an entry takes besides its data.</summary>
    public const int EntryOverheadBytes = 128;

    /// <summary>A checkpoint is due at this fraction of the window, so that writes go on while it is saved.</summary>
    public const int CheckpointDivisor = 3;

    private const int ReserveDivisor = 4;
    private const int OrdinaryShareDivisor = 1024;
    private const int ReservedShareDivisor = 16;

    /// <summary>The part of the free bytes that only the sender's WAL has room for; 0 before release 0.9.0.</summary>
    public long QueueBytes { get; init; }

    /// <summary>The last part of the window, which only small entries may take.</summary>
    public long ReserveBytes => Bytes / ReserveDivisor;

    public bool IsDownToReserve => FreeBytes <= ReserveBytes;

    public static long CostOf(ReadOnlyMemory<byte> data) => data.Length + EntryOverheadBytes;

    /// <summary>
    /// An entry may take only a small share of what is left of a reserve. So the smaller it is, the later it is
    /// refused, and no flood of writes leaves nothing for a delete, a compaction or a membership change.
    /// </summary>
    public static long ShareOf(long reserveLeft, bool isReserved) =>
        Math.Max(0, reserveLeft) / (isReserved ? ReservedShareDivisor : OrdinaryShareDivisor);

    /// <summary>The largest proposal that fits. Outside the reserve any does, however large it is.</summary>
    public long ProposalBytesMax(bool isReserved) => IsDownToReserve ? ShareOf(FreeBytes, isReserved) : long.MaxValue;

    public Window Less(long bytes) => this with { FreeBytes = FreeBytes - bytes };
}
