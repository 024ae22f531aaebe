namespace ActorEtcd;

/// <summary>
/// Divides a member's heap. Whatever is sized by the heap takes its share from a row here. A row depends only on the
/// heap and on the largest request, so an operator's setting for one consumer never lowers the limit of another.
/// <para>
/// Invariant: from a heap of 192 MiB, the rows of each of the <see cref="HeapPeaks"/> fit into the heap of one of three
/// members, or into what a container leaves beside it. <c>MemoryPlanSpec</c> checks that, and writes the table.
/// </para>
/// </summary>
internal static class MemoryPlan
{
    /// <summary>The costs of an idle connection, a watch stream and a watcher, as measured and rounded up.</summary>
    public const int ConnectionBytes = 16 * 1024, CallBytes = 12 * 1024, WatcherBytes = 1280;

    private const long MiB = 1 << 20, DefaultRequestBytes = 3 * MiB / 2;

    public static HeapShare Runtime { get; } = new("The idle member", 0, 1)
    {
        BytesMin = 4 * MiB,
        Peaks = HeapPeaks.Both,
    };

    /// <summary>At the default of <c>memory-quota-percent</c>.</summary>
    public static HeapShare Store { get; } = new("The key index, leases, users and v2 keys", 40, 100)
    {
        Peaks = HeapPeaks.Both,
    };

    public static HeapShare V2History { get; } = new("The v2 event history", 1, 32)
    {
        BytesMax = 128 * MiB,
        RequestsMin = 4,
        Peaks = HeapPeaks.Both,
    };

    public static HeapShare BackupFeed { get; } = new("Entries that wait for the continuous backup", 3, 64)
    {
        BytesMax = 128 * MiB,
        RequestsMin = 4,
        Peaks = HeapPeaks.Both,
    };

    public static HeapShare Clients { get; } = new("The client budgets together", 3, 8) { Peaks = HeapPeaks.Clients };

    /// <summary>It shrinks when <see cref="ClientObjects"/> take more than the rest of <see cref="Clients"/>.</summary>
    public static HeapShare ClientBuffers { get; } = new("Requests and responses", 1, 4)
    {
        RequestsMin = 24,
        PartOf = Clients,
    };

    /// <summary>They wait only while no stage is slow.</summary>
    public static HeapShare Burst { get; } = new("Writes that wait to become pending, in three copies", 1, 12)
    {
        BytesMax = 256 * MiB,
        PartOf = ClientBuffers,
        Copies = 3,
    };

    public static HeapShare ClientObjects { get; } = new("Connections, calls and watchers", 1, 4) { PartOf = Clients };

    public static HeapShare ClientConnections { get; } = new("Connections", 1, 16) { PartOf = ClientObjects };

    public static HeapShare ClientCalls { get; } = new("Calls", 3, 16) { PartOf = ClientObjects };

    public static HeapShare ClientWatchers { get; } = new("Watchers", 5, 32) { PartOf = ClientObjects };

    public static HeapShare LargeReads { get; } = new("Large reads in progress", 1, 16) { Peaks = HeapPeaks.Clients };

    public static HeapShare OldViews { get; } = new("Old versions of the index", 1, 32) { Peaks = HeapPeaks.Clients };

    /// <summary>The cache of events, and the batches that wait for the hub.</summary>
    public static HeapShare WatchEvents { get; } = new("The newest changes, before and after they are matched", 1, 64)
    {
        BytesMax = 32 * MiB,
        Peaks = HeapPeaks.Clients,
        Copies = 2,
    };

    /// <summary>The leader admits proposals only while its uncommitted entries fit too.</summary>
    public static HeapShare Window { get; } = new("The window: entries that are not yet checkpointed", 3, 16)
    {
        BytesMax = 768 * MiB,
        RequestsMin = 12,
        CountedRequestBytesMax = DefaultRequestBytes,
        Peaks = HeapPeaks.SlowStage,
    };

    public static HeapShare Uncommitted { get; } = new("Uncommitted entries", 1, 8)
    {
        BytesMax = 256 * MiB,
        RequestsMin = 8,
        PartOf = Window,
    };

    public static HeapShare CheckpointInterval { get; } = new("Entries between two checkpoints", 1, 16)
    {
        BytesMax = 32 * MiB,
        RequestsMin = 4,
        CountedRequestBytesMax = DefaultRequestBytes,
        PartOf = Window,
    };

    /// <summary>As received, decoded and encoded. These are the bytes that <see cref="ClientBuffers"/> count.</summary>
    public static HeapShare PendingProposals { get; } = new("Pending proposals, in three copies", 1, 32)
    {
        BytesMax = 128 * MiB,
        RequestsMin = 4,
        Peaks = HeapPeaks.SlowStage,
        Copies = 3,
    };

    /// <summary>It has room for the 16 MiB of entries in flight, and for forwarded proposals.</summary>
    public static HeapShare PeerQueue { get; } = new("The send queue for a peer", 1, 16)
    {
        BytesMax = 256 * MiB,
        BytesMin = 18 * MiB,
        Peaks = HeapPeaks.SlowStage,
    };

    /// <summary>
    /// A large store takes minutes to load, and the follower then needs all that was written meanwhile. It is sent no
    /// entries until then, so this takes the place of <see cref="CatchUp"/> and of the second <see cref="PeerQueue"/>.
    /// </summary>
    public static HeapShare InstallCatchUp { get; } = new(
        "Entries for a follower that installs a checkpoint, or else the second peer's queue", 1, 8)
    {
        Peaks = HeapPeaks.SlowStage,
    };

    public static HeapShare CatchUp { get; } = new("Entries for slow followers", 1, 32)
    {
        BytesMax = 64 * MiB,
        RequestsMin = 4,
        PartOf = InstallCatchUp,
    };

    /// <summary>It takes the place of the other rows.</summary>
    public static HeapShare StoreCeiling { get; } = new("A store above its quota, or with a large delete", 3, 4);

    public static HeapShare WalBuffers { get; } = new("The WAL's two buffers, during a burst of writes", 1, 48)
    {
        BytesMax = 32 * MiB,
        Copies = 2,
    };

    public static HeapShare StandbyResponse { get; } = new("A standby's response from its source", 1, 16)
    {
        BytesMax = 256 * MiB,
        BytesMin = 16 * MiB,
    };

    /// <summary>The <see cref="Window"/> bounds them too. One entry that exceeds it waits for the disk.</summary>
    public static HeapShare Records { get; } = Window with
    {
        Consumer = "Records that wait for a checkpoint",
        Peaks = HeapPeaks.OutsideHeap,
    };

    /// <summary>A tool has no window, so it waits for the disk beyond this.</summary>
    public static HeapShare UnspilledSegments { get; } = new("Records of a restore", 1, 16)
    {
        BytesMax = Records.BytesMax,
        PartOf = Records,
    };

    /// <summary>
    /// A segment stays in memory until all of it is on disk. Beside the <see cref="Records"/>, these are the first and
    /// the last segment of a large entry, the output of a rewrite, and a segment of the state.
    /// </summary>
    public static HeapShare OpenSegment { get; } = new("Segments that are being written", 1, 64)
    {
        BytesMax = 16 * MiB,
        BytesMin = 2 * MiB,
        Peaks = HeapPeaks.OutsideHeap,
        Copies = 4,
    };

    /// <summary>Stacks, the collector's tables, the kernel's structures, and the dirty pages of one write.</summary>
    public static HeapShare Native { get; } = new("The rest of the process", 1, 48)
    {
        BytesMin = 16 * MiB,
        Peaks = HeapPeaks.OutsideHeap,
    };

    public static HeapShare DeletedSegments { get; } = new("Outside the heap: deleted segments of a full disk", 1, 8)
    {
        BytesMax = 1024 * MiB,
    };

    public static long ConnectionsMax(long heapBytes) => ClientConnections.Of(heapBytes) / ConnectionBytes;

    public static long CallsMax(long heapBytes) => ClientCalls.Of(heapBytes) / CallBytes;

    public static long WatchersMax(long heapBytes) => ClientWatchers.Of(heapBytes) / WatcherBytes;

    /// <summary>They take less than half of <see cref="Store"/>.</summary>
    public static long LeasesMax(long heapBytes) => heapBytes / 2048;

    /// <summary>A result that refers to so many records takes half of <see cref="ClientBuffers"/>.</summary>
    public static long TxnReadKeysMax(long heapBytes) => heapBytes / 128;
}
