using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>Raft's settings. The HOCON keys are under <c>akka.etcd.raft</c>.</summary>
internal sealed record RaftSettings
{
    public required MemberId Id { get; init; }

    /// <summary>The members that bootstrapped the group; a checkpoint's configuration takes precedence.</summary>
    public required RaftConfiguration InitialConfiguration { get; init; }

    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The shortest silence after which a follower campaigns; each wait is drawn from 1 to 2 times it.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1000);

    /// <summary>
    /// The target duration of one WAL fsync. A leader whose disk completes nothing for an election timeout transfers leadership.
    /// </summary>
    public TimeSpan FlushWithin => ElectionTimeout / 4;

    /// <summary>How long a starved member processes queued messages before it treats peers as silent.</summary>
    public TimeSpan Grace => 3 * HeartbeatInterval;

    /// <summary>The unit of time for judging health. It spans at least two of the members' probes, whose interval is fixed.</summary>
    internal TimeSpan HealthPeriod => ElectionTimeout > TimeSpan.FromSeconds(1) ? ElectionTimeout : TimeSpan.FromSeconds(1);

    /// <summary>A disk is slow while its flushes take this long.</summary>
    internal TimeSpan SlowFlush => HealthPeriod / 10;

    /// <summary>Of equally healthy voters, the one with the highest priority leads.</summary>
    internal int LeaderPriority { get; init; }

    /// <summary>How long a read round waits for the fastest quorum before it is sent to the other voters.</summary>
    internal TimeSpan FastQuorumTimeout => HeartbeatInterval / 10;

    /// <summary>Wait only a part of an election timeout after the start, so that a fresh group serves sooner.</summary>
    public bool ShortFirstElection { get; init; } = true;

    public bool PreVote { get; init; } = true;

    public bool CheckQuorum { get; init; } = true;

    /// <summary>Bound on the entries of one AppendEntries; a single larger entry still travels alone.</summary>
    public long AppendBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Bound on the bytes of entries sent to one follower and not acknowledged.</summary>
    public long InFlightBytesMax { get; init; } = 16 * 1024 * 1024;

    /// <summary>Bound on the AppendEntries sent to one follower and not acknowledged.</summary>
    public int InFlightAppendsMax { get; init; } = 256;

    /// <summary>Bound on the bytes of entries handed to the apply actor and not yet applied.</summary>
    public long ApplyBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>Bound on the bytes of one batch for the apply actor.</summary>
    public long ApplyBatchBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Proposals are refused while the leader's log holds more uncommitted bytes than this.</summary>
    public long UncommittedBytesMax { get; init; } = 256 * 1024 * 1024;

    /// <summary>Proposals are refused while more committed entries than this wait to be applied.</summary>
    public int UnappliedEntriesMax { get; init; } = 10_000;

    /// <summary>The size of the <see cref="Window"/>.</summary>
    internal long WindowBytes { get; init; } = 768 * 1024 * 1024;

    /// <summary>How much more than the window a follower's WAL may hold after its checkpoint.</summary>
    internal long QueueBytes { get; init; } = 2L << 30;

    /// <summary>Replaces the window as the size beyond which entries are left to the WAL, for the simulator.</summary>
    internal long? DropsAboveBytes { get; init; }

    /// <summary>Reads are refused while more than this wait for a confirmation of leadership.</summary>
    public int PendingReadsMax { get; init; } = 10_000;

    /// <summary>Entries kept in memory before a checkpoint so that slow followers need no checkpoint.</summary>
    public int CatchUpEntries { get; init; } = 5_000;

    /// <summary>Bound on the bytes that <see cref="CatchUpEntries"/> may hold.</summary>
    public long CatchUpBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>If larger, replaces <see cref="CatchUpBytesMax"/> while a follower installs a checkpoint or catches up from one.</summary>
    internal long InstallCatchUpBytesMax { get; init; }

    /// <summary>A log up to this size stays in memory although every member has it, so that a small cluster grows without reading its WAL.</summary>
    internal long ReplicatedBytesMax { get; init; } = 512 * 1024;

    /// <summary>
    /// The last known configuration if this member must recover its log, otherwise null. It neither votes nor campaigns until it has
    /// recovered.
    /// </summary>
    public RaftConfiguration? LostLogGroup { get; init; }

    /// <summary>
    /// The members that were known as removed when this one started. Log recovery ignores them, because its own member
    /// list is still empty, and an old copy of one would pass for a voter.
    /// </summary>
    internal ImmutableSortedSet<MemberId> FormerMembers { get; init; } = [];

    /// <summary>This launch began with <c>--force-new-cluster</c>, which has declared its log to be the cluster's.</summary>
    internal bool IsForced { get; init; }

    /// <summary>Lets the member and its peers detect a wiped or rolled-back data directory; null for a node without one.</summary>
    internal IIncarnationStore? Incarnations { get; init; }

    /// <summary>
    /// Starts a periodic callback for heartbeats that does not depend on the thread pool, as Akka's schedulers do. Null uses the
    /// scheduler, for virtual time.
    /// </summary>
    internal Func<TimeSpan, Action, IDisposable>? HeartbeatTimer { get; init; }

    /// <summary>Lets one of two voters continue alone; null without that setting.</summary>
    internal IArbiter? Arbiter { get; init; }

    public ICheckpointObserver Checkpoints { get; init; } = SilentCheckpointObserver.Instance;

    /// <summary>Seeds election timeouts and the ids of requests to peers, so each launch needs its own.</summary>
    public int RandomSeed { get; init; }
}
