using ActorEtcd.Log;
using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>The world of one simulated run; everything else follows from the seed.</summary>
public sealed record RaftSimSettings
{
    public required int Seed { get; init; }

    public required int Members { get; init; }

    public TimeSpan FaultTime { get; init; } = TimeSpan.FromSeconds(40);

    public double LossRate { get; init; }

    public double DuplicateRate { get; init; }

    /// <summary>Messages are delayed by up to this; beyond a heartbeat they overtake each other wildly.</summary>
    public TimeSpan DelayMax { get; init; } = TimeSpan.FromMilliseconds(30);

    public TimeSpan DiskLatencyMax { get; init; } = TimeSpan.FromMilliseconds(15);

    public double DiskStallRate { get; init; }

    /// <summary>The mean time between two faults: partition, crash, pause, healing.</summary>
    public TimeSpan FaultInterval { get; init; } = TimeSpan.FromSeconds(2);

    public int CheckpointEvery { get; init; } = 25;

    public bool PreVote { get; init; } = true;

    /// <summary>How many of the faults are changes of the group, in hundredths.</summary>
    public int ChangePercent { get; init; }

    /// <summary>Members that may be added one after the other; none comes back once it was removed.</summary>
    public int Spares { get; init; }

    /// <summary>How many of the faults are the loss of a whole log, in hundredths; one member at a time.</summary>
    public int LosePercent { get; init; }

    /// <summary>The percentage of faults that are turns of the <see cref="RaftSimOperator"/>.</summary>
    public int MistakePercent { get; init; }

    /// <summary>The operator copies all members one after another and puts the copies back, and makes no other mistake.</summary>
    public bool HasColdCopies { get; init; }

    /// <summary>The operator's only mistake is that of <see cref="RaftSimGivenUpDisk"/>.</summary>
    public bool GivesUpHistories { get; init; }

    /// <summary>Whether the members probe each other, which they need to judge their links.</summary>
    public bool HasProbes { get; init; }

    /// <summary>The number of the member with a leader priority, from 0; null if there is none.</summary>
    public int? Preferred { get; init; }

    /// <summary>Whether the members have an arbiter, and the faults are those of a pair.</summary>
    public bool HasArbiter { get; init; }

    /// <summary>The kinds of those faults; null lets the seed choose.</summary>
    public IReadOnlyList<RaftSimPairFault>? PairFaults { get; init; }

    /// <summary>The fraction of messages to and from the arbiter that are lost or take seconds.</summary>
    public double ArbiterFaultRate { get; init; }

    /// <summary>What is broken on purpose, to see that the invariants notice.</summary>
    public RaftSimBug Bug { get; init; }

    /// <summary>
    /// Whether the core gets most of the messages that <see cref="RemovedPeers"/> would drop, and a late tick gets no
    /// grace. That brings planted bugs to light, and shows that safety rests on neither rule.
    /// </summary>
    public bool IsUnguarded => Bug != RaftSimBug.None || Seed % 4 != 0;

    /// <summary>The same with changes of the group among the faults, more of them at a time.</summary>
    public static RaftSimSettings RandomWithChanges(int seed) => Random(seed) with
    {
        ChangePercent = 40,
        Spares = 12,
        FaultInterval = TimeSpan.FromMilliseconds(new Random(seed).Next(150, 1500)),
    };

    /// <summary>Adds log loss, in clusters large enough to tolerate it.</summary>
    public static RaftSimSettings RandomWithLosses(int seed) => Random(seed) with
    {
        Members = seed % 4 == 0 ? 5 : 3,
        LosePercent = 25,
        FaultInterval = TimeSpan.FromMilliseconds(new Random(seed).Next(300, 2500)),
    };

    /// <summary>Members are wiped and rolled back. In every other run the membership changes too, and may begin with one member.</summary>
    public static RaftSimSettings RandomWithMistakes(int seed) => Random(seed) with
    {
        Members = (seed % 7) switch { 0 or 1 => 5, 2 or 3 => 3, 4 => 2, _ => 1 + (seed % 2) },
        MistakePercent = 40,
        HasColdCopies = seed % 8 == 1,
        GivesUpHistories = seed % 8 == 3,
        ChangePercent = seed % 2 == 0 ? 25 : 0,
        Spares = seed % 2 == 0 ? 8 : 0,
        FaultTime = TimeSpan.FromSeconds(60),
        FaultInterval = TimeSpan.FromMilliseconds(new Random(seed).Next(100, 1200)),
    };

    public static RaftSimSettings RandomPair(int seed) => Random(seed) with
    {
        Members = 2,
        Spares = 4,
        PreVote = true,
        HasArbiter = true,
        HasProbes = seed % 2 == 0,
        ArbiterFaultRate = (seed % 3) switch { 0 => 0, 1 => 0.05, _ => 0.25 },
        FaultTime = TimeSpan.FromSeconds(120),
        FaultInterval = TimeSpan.FromSeconds(2 + (seed % 5)),
    };

    public static RaftSimSettings Random(int seed)
    {
        var random = new Random(seed);
        return new RaftSimSettings
        {
            Seed = seed,
            Members = random.Next(8) switch { 0 => 1, 1 or 2 => 5, 3 => 2, _ => 3 },
            LossRate = random.Next(3) switch { 0 => 0, 1 => 0.02, _ => 0.25 },
            DuplicateRate = random.Next(2) == 0 ? 0 : 0.1,
            DelayMax = TimeSpan.FromMilliseconds(random.Next(4) switch { 0 => 5, 1 => 400, _ => 40 }),
            DiskLatencyMax = TimeSpan.FromMilliseconds(random.Next(3) switch { 0 => 1, 1 => 200, _ => 15 }),
            DiskStallRate = random.Next(3) == 0 ? 0.01 : 0,
            FaultInterval = TimeSpan.FromMilliseconds(random.Next(400, 5000)),
            CheckpointEvery = random.Next(5, 60),
            PreVote = random.Next(6) != 0,
        };
    }

    /// <summary>The limits are small, so that short runs reach them.</summary>
    internal RaftSettings ForMember(MemberId id, int seed) => new()
    {
        Id = id,
        InitialConfiguration = RaftConfiguration.Empty,
        RandomSeed = seed,
        PreVote = PreVote,
        LeaderPriority = (int)id.Value - 1 == Preferred ? 1 : 0,
        AppendBytesMax = 400,
        InFlightAppendsMax = 4,
        InFlightBytesMax = 300_000,
        ApplyBytesMax = 600,
        ApplyBatchBytesMax = 200,
        CatchUpEntries = 10,
        ReplicatedBytesMax = seed % 2 == 0 ? 200 : long.MaxValue,
        UncommittedBytesMax = 20_000,
    };
}
