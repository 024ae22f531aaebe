namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>The scripts of <see cref="SimOverload"/>.</summary>
internal enum SimOverloadCase
{
    SlowQuorum,
    SlowFollower,
    SlowLeader,
    LongWal,
    NewLeader,
    FullDisk,
    Replacement,
    LargeEntry,
    LaggingVoter,
    LaggingLeader,
}

/// <summary>What is wrong with a stage.</summary>
internal enum SimAilment
{
    Slow,
    Hung,

    /// <summary>Only a disk can be full. For applying, it is the same as hung.</summary>
    Full,
}

/// <summary>
/// The sizes and faults of a <see cref="SimOverload"/>. A heap of a few MiB gives a window of one or two, which the
/// clients fill in a few seconds.
/// </summary>
internal sealed record SimOverloadPlan
{
    public const int PutsPerSecond = 30;

    private const int RequestBytesMax = 96 << 10;

    public SimOverloadCase Case { get; init; }

    public SimStageName Stage { get; init; }

    public SimAilment Ailment { get; init; }

    /// <summary>The mean; a value has up to twice as many.</summary>
    public int ValueBytes { get; init; }

    /// <summary>How many times faster the clients write than a slow stage works.</summary>
    public int Slowness { get; init; }

    public int EntryBytesMax { get; init; }

    public int BytesPerSecond => PutsPerSecond * ValueBytes;

    /// <summary>Any 72 seeds in a row have all combinations of a case, a stage and an ailment.</summary>
    public static SimSettings Settings(int seed) => Settings(seed, (SimOverloadCase)(seed % 8));

    /// <summary>Any eight seeds in a row have both cases with a slow and a hung data disk or apply actor.</summary>
    public static SimSettings Lagging(int seed) =>
        Settings(seed, seed % 2 == 0 ? SimOverloadCase.LaggingVoter : SimOverloadCase.LaggingLeader);

    public static SimSettings Settings(int seed, SimOverloadCase which)
    {
        var random = new Random(seed);
        int heapBytes = random.Next(6 << 20, 8 << 20);
        bool isLagging = which is SimOverloadCase.LaggingVoter or SimOverloadCase.LaggingLeader;
        var plan = new SimOverloadPlan
        {
            Case = which,
            Stage = (SimStageName)(isLagging ? 1 + (seed / 2 % 2) : seed % 3),
            Ailment = (SimAilment)(isLagging ? seed / 4 % 2 : seed / 3 % 3),
            ValueBytes = random.Next(16, 32) << 10,
            Slowness = random.Next(3, 8),
            EntryBytesMax = which == SimOverloadCase.LargeEntry ? heapBytes / 4 : RequestBytesMax,
        };
        bool isReplacement = which == SimOverloadCase.Replacement;
        return new SimSettings
        {
            Seed = seed,
            Members = random.Next(6) == 0 && !isReplacement && !isLagging ? 5 : 3,
            Spares = isReplacement ? 1 : 0,
            Clients = 1,
            Watchers = 1,
            ThinkMax = TimeSpan.FromSeconds(1),
            IsFifo = true,
            DelayMax = TimeSpan.FromMilliseconds(random.Next(2) == 0 ? 10 : 100),
            HeapBytes = heapBytes,
            QueueWindows = isLagging ? 8 : 2,
            HasMemberWithoutQueue = !isLagging && seed / 8 % 2 == 1,
            RequestBytesMax = RequestBytesMax,
            AppendBytesMax = 64 << 10,
            ApplyBatchBytesMax = 32 << 10,
            SegmentBytes = 64 << 10,
            WalFileBytes = 64 << 10,
            ChunkBytes = 32 << 10,
            SnapshotCount = 10_000,
            CatchUpEntries = 2000,

            // Only the script frees a full disk.
            Retention = which == SimOverloadCase.FullDisk ? null : TimeSpan.FromSeconds(2),
            Overload = plan,
            Script = world => new SimOverload(world, plan).Run(),
        };
    }
}
