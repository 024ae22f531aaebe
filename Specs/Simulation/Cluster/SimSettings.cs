namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>One run, from its seed alone.</summary>
internal sealed record SimSettings
{
    public required int Seed { get; init; }

    public int Members { get; init; } = 3;

    /// <summary>Members that may join while it runs.</summary>
    public int Spares { get; init; }

    public int Clients { get; init; } = 4;

    public int Watchers { get; init; } = 3;

    public TimeSpan FaultTime { get; init; } = TimeSpan.FromSeconds(14);

    public TimeSpan FaultInterval { get; init; } = TimeSpan.FromMilliseconds(900);

    public double LossRate { get; init; }

    public double DuplicateRate { get; init; }

    /// <summary>Messages of one connection keep their order, as on TCP; otherwise each has a delay of its own.</summary>
    public bool IsFifo { get; init; }

    public TimeSpan DelayMax { get; init; } = TimeSpan.FromMilliseconds(10);

    public TimeSpan FlushMax { get; init; } = TimeSpan.FromMilliseconds(5);

    public double StallRate { get; init; }

    /// <summary>How far a clock's rate may be from true.</summary>
    public double ClockDrift { get; init; }

    public TimeSpan ThinkMax { get; init; } = TimeSpan.FromMilliseconds(120);

    public int SnapshotCount { get; init; } = 60;

    public int CatchUpEntries { get; init; } = 10;

    /// <summary>How many new leaders crash within their first turns.</summary>
    public double LeaderCrashRate { get; init; }

    /// <summary>The fraction of commits after which the leader crashes within a few turns.</summary>
    public double CommitCrashRate { get; init; }

    /// <summary>The fraction of crashes that peers notice at once, as when only the process dies. The others are silent.</summary>
    public double ResetRate { get; init; }

    /// <summary>The fraction of starts after which the peers need a while to connect to the member.</summary>
    public double LateConnectionRate { get; init; }

    /// <summary>Replaces the random faults; it runs the world itself.</summary>
    public Action<SimWorld>? Script { get; init; }

    /// <summary>Bytes of entries in one message; small ones make entries travel alone.</summary>
    public int AppendBytesMax { get; init; } = 600;

    public int ApplyBatchBytesMax { get; init; } = 500;

    public int SegmentBytes { get; init; } = 4096;

    public int WalFileBytes { get; init; } = 4096;

    /// <summary>Bytes of a segment in one message.</summary>
    public int ChunkBytes { get; init; } = 700;

    public int RequestBytesMax { get; init; } = 1 << 20;

    /// <summary>The heap of the first member. The others have up to twice as much.</summary>
    public long HeapBytes { get; init; } = 1L << 30;

    /// <summary>Replaces the heap's window, so that small entries fill it. Stages then get slow too.</summary>
    public long? WindowBytes { get; init; }

    /// <summary>The size of each member's queue in its WAL, as a multiple of its window.</summary>
    public int QueueWindows { get; init; } = 4;

    /// <summary>The second member has no queue, so it reports and declines as release 0.8.0 does.</summary>
    public bool HasMemberWithoutQueue { get; init; }

    /// <summary>Members keep no committed entry in memory, so that every other fault meets reads of the WAL.</summary>
    public bool DropsEntriesAtOnce { get; init; }

    public bool PreVote { get; init; } = true;

    public bool CheckQuorum { get; init; } = true;

    public bool StrictReconfigurationCheck { get; init; } = true;

    /// <summary>Live bytes beyond which a member refuses writes; small ones are reached within a run.</summary>
    public long QuotaBytes { get; init; } = long.MaxValue / 2;

    /// <summary>Whether authentication is enabled and users and roles change.</summary>
    public bool HasUsers { get; init; }

    /// <summary>Whether the <see cref="SimOperator"/> takes part. Only the strict check keeps changes from taking away the intact members.</summary>
    public bool HasOperator => (Spares == 0 || StrictReconfigurationCheck) && Seed % 3 != 0
        && Bug is SimBug.None or SimBug.ServedAfterTimer or SimBug.ServedDuringRecovery or SimBug.AnyProcessAdmitted
            or SimBug.ResponsesIgnored or SimBug.CallersIgnored;

    /// <summary>Whether <see cref="SimForce"/> takes part.</summary>
    public bool HasForce { get; init; }

    /// <summary>Whether <see cref="SimPair"/> takes part.</summary>
    public bool HasArbiter { get; init; }

    /// <summary>Whether the only faults are the stops of a <see cref="SimRollingRestart"/>.</summary>
    public bool IsRolling { get; init; }

    /// <summary>The period of automatic compaction, which <c>init</c> sets too; null for none.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>No seed draws it: writes that wait for the same compaction continue on the thread pool.</summary>
    public bool CompactsNearQuota { get; init; }

    /// <summary>Whether the members have <c>--auto-promote-learners</c>.</summary>
    public bool PromotesLearners { get; init; }

    /// <summary>Whether a removed member may stop when it decides to. Otherwise it must do no harm.</summary>
    public bool RemovedMembersLeave { get; init; }

    /// <summary>Null outside the liveness mode.</summary>
    public SimCatchUpPlan? CatchUp { get; init; }

    /// <summary>Null unless clients write more than a stage can take.</summary>
    public SimOverloadPlan? Overload { get; init; }

    public SimFeatures Features { get; init; }

    public SimBug Bug { get; init; }

    /// <summary>The run ends after so many turns of actors and arrivals, whatever is left to do.</summary>
    public long StepsMax { get; init; } = long.MaxValue;

    /// <summary>The maximum delay before a crashed member restarts.</summary>
    public TimeSpan RestartMax { get; init; } = TimeSpan.FromSeconds(4);

    public bool Has(SimFeatures feature) => Features.HasFlag(feature);

    /// <summary>The run of the seed in which a planted bug is looked for.</summary>
    public static SimSettings ToFind(SimBug bug, int seed) => bug switch
    {
        SimBug.OlderTermCommitted => new SimSettings { Seed = seed, IsFifo = true, AppendBytesMax = 40, Script = SimFigure8.Run },
        SimBug.LeaseRestarted => SimLeaseFailover.WithoutLateHolders(seed),
        SimBug.LeaseCheckpointKept => SimLeaseFailover.Settings(seed),
        SimBug.ResponsesIgnored or SimBug.CallersIgnored => Growth(seed),
        SimBug.VoteForgotten => SplitVotes(seed),
        SimBug.CheckOutlivesList => new SimSettings { Seed = seed, Members = 2, Spares = 3, FaultInterval = TimeSpan.FromSeconds(3) },
        SimBug.UnstoredAnnounced or SimBug.ReadIgnoresAnnouncements or SimBug.RevokeAnnounced => Zones(seed),
        SimBug.WindowIgnored => SimOverloadPlan.Settings(seed, SimOverloadCase.SlowQuorum),
        SimBug.WalReadWhole => SimOverloadPlan.Settings(seed, SimOverloadCase.LongWal),
        SimBug.ClosedBeforeTransfer or SimBug.NodeStoppedBeforeDrain or SimBug.BackupStoppedBeforeDrain
            or SimBug.ReleasedBeforeJournal => SimRollingRestart.Settings(seed),
        _ => Random(seed),
    } with
    { Bug = bug };

    /// <summary>Three distant members that are mostly healthy, so that followers commit before the leader.</summary>
    public static SimSettings Zones(int seed) => new()
    {
        Seed = seed,
        Members = 3,
        Clients = 8,
        DelayMax = TimeSpan.FromMilliseconds(120),
        ThinkMax = TimeSpan.FromMilliseconds(100),
        FaultInterval = TimeSpan.FromSeconds(4),
        FaultTime = TimeSpan.FromSeconds(20),
    };

    /// <summary>Many candidates at once, whose requests arrive late and twice.</summary>
    public static SimSettings SplitVotes(int seed) => Storm(seed) with
    {
        Members = 5,
        PreVote = false,
        CheckQuorum = true,
        DelayMax = TimeSpan.FromMilliseconds(400),
        DuplicateRate = 0.2,
        CommitCrashRate = 0,
    };

    /// <summary>Leaders that hardly begin before they crash, over a network that loses much: one entry to a message.</summary>
    public static SimSettings Storm(int seed) => new()
    {
        Seed = seed,
        Members = seed % 2 == 0 ? 3 : 5,
        Watchers = 1,
        LossRate = 0.3,
        DelayMax = TimeSpan.FromMilliseconds(40),
        FlushMax = TimeSpan.FromMilliseconds(2),
        FaultInterval = TimeSpan.FromMilliseconds(1500),
        ThinkMax = TimeSpan.FromMilliseconds(150),
        FaultTime = TimeSpan.FromSeconds(60),
        LeaderCrashRate = 0.85,
        CommitCrashRate = 0.9,
        AppendBytesMax = 40,
        RestartMax = TimeSpan.FromMilliseconds(1500),
        CheckQuorum = false,
    };

    /// <summary>A cluster that grows from one member, on a network that is good enough for it to get there.</summary>
    public static SimSettings Growth(int seed) => new()
    {
        Seed = seed,
        Members = 1,
        Spares = 2,
        FaultTime = TimeSpan.FromSeconds(40),
        FaultInterval = TimeSpan.FromMilliseconds(500),
        ThinkMax = TimeSpan.FromMilliseconds(400),
        RestartMax = TimeSpan.FromSeconds(1),
        LateConnectionRate = 0.25,
    };

    /// <summary>A random run with the time and the spare members to be forced and to grow again.</summary>
    public static SimSettings Forced(int seed) => Random(seed) with
    {
        HasForce = true,
        Spares = 4,
        StrictReconfigurationCheck = true,
        FaultTime = TimeSpan.FromSeconds(30),
    };

    /// <summary>A random run with a subset of the features. Any 63 seeds in a row have all subsets.</summary>
    public static SimSettings Combined(int seed)
        => Random(seed) with { Features = (SimFeatures)(1 + (seed * 23L % (int)SimFeatures.All)) };

    /// <summary>Two members with an arbiter and locks, and time between the faults to readmit a member.</summary>
    public static SimSettings Pair(int seed) => Random(seed) with
    {
        Members = 2,
        HasArbiter = true,
        PreVote = true,
        CheckQuorum = true,
        Features = SimFeatures.Locks
            | (seed % 4 == 0 ? SimFeatures.Priorities | SimFeatures.Backup : SimFeatures.None),
        FaultTime = TimeSpan.FromSeconds(45),
        FaultInterval = TimeSpan.FromMilliseconds(800 + (200 * (seed % 7))),
        ThinkMax = TimeSpan.FromMilliseconds(400),

        // The readiness check of a pair continues on the thread pool.
        PromotesLearners = false,
    };

    public static SimSettings Random(int seed)
    {
        if (seed % 10 == 0)
        {
            return Growth(seed) with { PromotesLearners = seed % 20 == 0 };
        }

        var random = new Random(seed);
        bool isStormy = random.Next(6) == 0;
        int members = random.Next(8) switch { 0 when !isStormy => 1, 1 or 2 => 5, 3 when !isStormy => 2, _ => 3 };
        int spares = random.Next(3) == 0 ? 3 : 0;
        return new SimSettings
        {
            Seed = seed,
            Members = members,
            Spares = spares,
            LeaderCrashRate = isStormy ? 0.6 : 0.05,
            AppendBytesMax = isStormy ? 60 : random.Next(60, 1200),
            LossRate = random.Next(3) switch { 0 => 0, 1 => 0.02, _ => 0.15 },
            DuplicateRate = random.Next(2) == 0 ? 0 : 0.08,
            IsFifo = random.Next(2) == 0,
            DelayMax = TimeSpan.FromMilliseconds(random.Next(4) switch { 0 => 3, 1 => 250, _ => 30 }),
            FlushMax = TimeSpan.FromMilliseconds(random.Next(3) switch { 0 => 1, 1 => 100, _ => 12 }),
            StallRate = random.Next(3) == 0 ? 0.01 : 0,
            ClockDrift = random.Next(2) == 0 ? 0 : 0.1,
            FaultInterval = TimeSpan.FromMilliseconds(random.Next(100, 1300)),
            ThinkMax = TimeSpan.FromMilliseconds(isStormy ? 500 : random.Next(3) switch { 0 => 20, 1 => 400, _ => 120 }),
            SnapshotCount = random.Next(10, 120),
            CatchUpEntries = random.Next(0, 30),
            PreVote = random.Next(6) != 0,
            CheckQuorum = random.Next(6) != 0,
            StrictReconfigurationCheck = random.Next(3) == 0 || seed % 3 != 0,
            FaultTime = TimeSpan.FromSeconds(isStormy || (spares > 0 && seed % 3 != 0) ? 30 : 14),
            QuotaBytes = random.Next(4) == 0 ? random.Next(1_800, 5_000) : long.MaxValue / 2,
            HasUsers = random.Next(3) == 0,
            ResetRate = 0.5,
            Retention = random.Next(3) == 0 ? TimeSpan.FromSeconds(random.Next(1, 6)) : null,
            PromotesLearners = random.Next(2) == 0,
            RemovedMembersLeave = random.Next(2) == 0,
            LateConnectionRate = 0.25,
            HeapBytes = (192L << 20) << random.Next(6),
            WindowBytes = random.Next(2) == 0 ? 600 << random.Next(5) : null,
            HasMemberWithoutQueue = seed % 3 == 1,
            DropsEntriesAtOnce = seed % 3 == 2,
        };
    }
}
