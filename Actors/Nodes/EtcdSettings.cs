using System.Collections.Immutable;
using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Checkpoints;
using ActorEtcd.Compaction;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Nodes;

/// <summary>The settings and dependencies of a node.</summary>
internal sealed record EtcdSettings
{
    public required RaftSettings Raft { get; init; }

    /// <summary>The members and the rest of the state that a data directory without a checkpoint begins with.</summary>
    public required ReplicatedState Bootstrap { get; init; }

    /// <summary>The peer URLs, which the transport reads and this node updates.</summary>
    public required PeerBook Peers { get; init; }

    public required ISegmentStorage Segments { get; init; }

    public required WatchSettings Watch { get; init; }

    public required LeaseSettings Lease { get; init; }

    public required RequestSettings Requests { get; init; }

    public required ApplySettings Apply { get; init; }

    public required RequestIds RequestIds { get; init; }

    /// <summary>Where the log is kept.</summary>
    public LogPlugins Log { get; init; } = LogPlugins.Default;

    /// <summary>
    /// Whether the system's Akka cluster consists of the members and supplies their reachability. False for an application's own
    /// cluster.
    /// </summary>
    public bool HasClusterOfMembers { get; init; } = true;

    /// <summary>Called once, with the reason, if the node fails after it has started.</summary>
    public required Action<string> OnFatal { get; init; }

    /// <summary>How an operator builds a new data directory from this member's, for messages.</summary>
    internal string SalvageCommand { get; init; } = "`etcdutl snapshot restore`";

    /// <summary>Called once when this member is removed from the cluster and must stop.</summary>
    public Action OnRemoved { get; init; } = static () => { };

    /// <summary>Called on an actor's thread when log recovery completes; must not block.</summary>
    public Action OnLogRegained { get; init; } = static () => { };

    /// <summary>Called on an actor's thread when the member list changes; must not block.</summary>
    public Action<MemberTable>? MembersChanged { get; init; }

    /// <summary>Called on an actor's thread when this member raises the NOSPACE alarm; must not block.</summary>
    internal Action? SpaceAlarmRaised { get; init; }

    /// <summary>The committed entries that an empty log starts with; identical on every initial member.</summary>
    public ImmutableArray<LogEntry> BootstrapEntries { get; init; } = [];

    /// <summary>Remove all other members, for a cluster that has lost its quorum (etcd: <c>--force-new-cluster</c>).</summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>How far <see cref="ForceNewCluster"/> raises the revision if there were other voters.</summary>
    internal long RevisionBump { get; init; } = BumpRequest.DefaultAmount;

    /// <summary>Refuse membership changes that would lose the quorum (etcd: <c>--strict-reconfig-check</c>).</summary>
    public bool StrictReconfigurationCheck { get; init; } = true;

    /// <summary>The maximum number of learners (etcd: <c>--max-learners</c>).</summary>
    public int LearnersMax { get; init; } = 1;

    /// <summary>Receives the peers' reachability.</summary>
    public PeerReachability Reachability { get; init; } = new();

    /// <summary>Called on the Raft actor's thread with each heartbeat's round-trip time; must not block.</summary>
    public Action<MemberId, TimeSpan>? RoundTripMeasured { get; init; }

    /// <summary>The provider of auth tokens.</summary>
    public IAuthTokens AuthTokens { get; init; } = NoAuthTokens.Instance;

    public StoreSettings Store { get; init; } = new();

    public SegmentTransferSettings SegmentTransfer { get; init; } = new() { FetchDispatcher = CheckpointActor.Dispatcher };

    public AutoCompactionSettings AutoCompaction { get; init; } = new(null, null);

    /// <summary>Settings of the divergence checks.</summary>
    public HashCheckSettings HashCheck { get; init; } = new();

    public HashCheckCounters HashCheckCounters { get; init; } = new();

    public IReadObserver Reads { get; init; } = SilentReadObserver.Instance;

    /// <summary>The rate at which the scrubber verifies sealed segments. Its first pass may be faster.</summary>
    public long ScrubBytesPerSecond { get; init; } = 4L * 1024 * 1024;

    /// <summary>The etcd version that this member publishes.</summary>
    public Version ServerVersion { get; init; } = new(3, 7);

    /// <summary>The largest request in bytes (etcd: <c>--max-request-bytes</c>).</summary>
    public int RequestBytesMax { get; init; } = 1_572_864;

    /// <summary>The most operations in a transaction (etcd: <c>--max-txn-ops</c>).</summary>
    public int TxnOpsMax { get; init; } = 128;

    /// <summary>The most keys that the ranges of one transaction may select together, because the result refers to each.</summary>
    internal long TxnReadKeysMax { get; init; } = long.MaxValue;

    /// <summary>The number of leases at which this member refuses to propose more.</summary>
    internal long LeasesMax { get; init; } = long.MaxValue;

    /// <summary>The most <see cref="MemoryCost"/> of the replicated state.</summary>
    internal long MemoryQuotaBytes { get; init; } = SpaceUse.NoMemoryQuota;

    /// <summary>The heap limit; 0 if it is unknown.</summary>
    internal long HeapBytes { get; init; }

    /// <summary>For the <see cref="CpuWindow"/>.</summary>
    internal Func<ThreadTimes?> TimesOfThread { get; init; } = static () => null;

    /// <inheritdoc cref="MemoryQuota.EarlierBytes"/>
    internal long EarlierMemoryQuotaBytes { get; init; }

    internal long V2HistoryBytesMax { get; init; } = V2.V2History.BytesMax;

    /// <summary>The most live bytes in the store (etcd: <c>--quota-backend-bytes</c>).</summary>
    public long QuotaBytes { get; init; } = 2L * 1024 * 1024 * 1024;

    /// <summary>The minimum lease TTL in seconds. Shorter TTLs are raised to it.</summary>
    public long LeaseTtlSecondsMin { get; init; } = 2;

    /// <summary>Committed entries that may wait to be applied before requests are refused (etcd: <c>maxGapBetweenApplyAndCommitIndex</c>).</summary>
    public long UnappliedEntriesMax { get; init; } = 5_000;
}
