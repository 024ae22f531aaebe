using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Flow;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>
/// Everything that Raft knows on one member. Single owner: the Raft actor (or a simulation), which changes it
/// only through <see cref="RaftCore"/>, one call at a time, after setting <see cref="Now"/>.
/// </summary>
internal sealed class RaftState
{
    private readonly Random _random;

    public RaftState(RaftSettings settings, LogRecovered recovered)
    {
        Settings = settings;
        Health = new HealthState(settings, Persist);
        Flow = new FlowState(this);
        Queue = new WalQueue(this);
        Backoff = new ElectionBackoff(settings);
        Configuration = recovered.Manifest?.Configuration ?? settings.InitialConfiguration;
        Checkpoint = recovered.Checkpoint;
        Term = recovered.Term;
        Vote = recovered.Vote;
        Log = new RaftLog(recovered.BaseIndex, recovered.BaseTerm, recovered.Manifest?.Terms);
        Log.Append(recovered.Entries);
        Log.DurableTo(Log.LastIndex);
        Invariant.Check(Term >= Log.LastTerm, $"the log ends in term {Log.LastTerm}, beyond the recovered term {Term}");
        Log.CommitTo(Math.Min(Math.Max(recovered.CommitIndex, recovered.BaseIndex), Log.LastIndex));
        WrittenCommit = Log.CommitIndex;
        InitialLastIndex = Log.LastIndex;
        StartedEmpty = Log.IsEmpty;
        _random = new Random(settings.RandomSeed);
        LaunchId = _random.NextInt64(1, long.MaxValue / 4);
        NextContext = Ticket = LaunchId;
        Incarnations = settings.Incarnations is { } store ? new IncarnationState(store.Initial, store.Nonce) : null;
        Recovery = settings.LostLogGroup is { } group ? new LogRecoveryState(Id, group, TakeContext()) : null;
        Invariant.Check(
            Incarnations is null || Incarnations.Table.Status == (Recovery is null ? IncarnationStatus.Current : IncarnationStatus.Recovering),
            $"the incarnation status {Incarnations?.Table.Status} contradicts the log recovery setting");
        EarlierLaunchesTerm = Recovery is null ? Term : long.MaxValue;
        RandomizedTimeout = settings.ShortFirstElection ? DrawFirstTimeout() : DrawElectionTimeout();
        Pair = new PairState(settings);
        PairRules.FollowLog(this);
    }

    public RaftSettings Settings { get; }

    public MemberId Id => Settings.Id;

    public RaftConfiguration Configuration { get; internal set; }

    public PairState Pair { get; }

    /// <summary>Who counts for votes, commits and reads. The holder of an arbiter's record needs nobody else.</summary>
    public RaftConfiguration EffectiveVoters => Pair.IsHolder ? Pair.Alone : Configuration;

    public RaftRole Role { get; internal set; }

    /// <summary>The latest term that this member has seen. Invariant: grows only.</summary>
    public long Term { get; internal set; }

    /// <summary>Whom this member voted for in the term. Invariant: within a term it changes from none once.</summary>
    public MemberId Vote { get; internal set; }

    /// <summary>The leader of the term, as far as known.</summary>
    public MemberId Leader { get; internal set; }

    public RaftLog Log { get; }

    /// <summary>Where the log ended when this launch began.</summary>
    public long InitialLastIndex { get; }

    /// <summary>Whether <see cref="RaftLog.IsEmpty"/> held when this launch began.</summary>
    public bool StartedEmpty { get; }

    public PersistPipeline Persist { get; } = new();

    public HealthState Health { get; }

    public FlowState Flow { get; }

    public WalQueue Queue { get; }

    /// <summary>Monotonic time. The shell sets it before each call.</summary>
    public TimeSpan Now { get; set; }

    /// <summary>
    /// The last index known to match the current leader's log, and so the limit for accepting its commit index. Reset to 0 in each
    /// term.
    /// </summary>
    public long VerifiedIndex { get; internal set; }

    /// <summary>What the leader of the term has announced under the present <see cref="Ticket"/>.</summary>
    public long LeaderDurableIndex { get; internal set; }

    /// <summary>See <see cref="EarlyCommit"/>.</summary>
    public long Ticket { get; internal set; }

    /// <summary>When the leader of the term was last heard.</summary>
    public TimeSpan LeaderHeardAt { get; internal set; }

    /// <summary>After this moment a member that hears no leader campaigns.</summary>
    public TimeSpan ElectionDeadline { get; internal set; }

    /// <summary>When the armed election timer fires; null when none is armed.</summary>
    public TimeSpan? ElectionTimerAt { get; internal set; }

    /// <summary>The timer has fired late, and runs again for <see cref="RaftSettings.Grace"/>.</summary>
    public bool IsElectionTimerInGrace { get; internal set; }

    /// <summary>The randomized election timeout, drawn at each role change.</summary>
    public TimeSpan RandomizedTimeout { get; internal set; }

    /// <summary>Not null from the report that the leader is down until a leader is known.</summary>
    public FailoverWindow? Failover { get; internal set; }

    public ElectionBackoff Backoff { get; }

    /// <summary>
    /// The votes for this member in its term, from when its own is durable until it becomes a follower. They outlast
    /// the start of a pre-vote, so that a slow voter can still decide the election.
    /// </summary>
    public Dictionary<MemberId, bool> Votes { get; } = [];

    /// <summary>The responses to the current pre-vote, including this member's.</summary>
    public Dictionary<MemberId, bool> PreVotes { get; } = [];

    /// <summary>The term for which this member last granted a pre-vote.</summary>
    public long PreVotedTerm { get; set; }

    /// <summary>The leader asked for the campaign.</summary>
    public bool CampaignIsTransfer { get; internal set; }

    /// <summary>The last write of the term and vote.</summary>
    public long VoteSequence { get; internal set; }

    /// <summary>
    /// Whether the term or vote is not durable yet. The election timeout starts no campaign meanwhile. On a disk that
    /// is slower than the timeout, each new term would wait for the write of the last one, and be over before its own
    /// write had finished.
    /// </summary>
    public bool IsWritingVote => VoteSequence > Persist.Acknowledged;

    /// <summary>The leader asked for a campaign while a committed change of the group was not in force here yet.</summary>
    public bool CampaignIsDeferred { get; internal set; }

    /// <summary>Not null exactly while the role is leader.</summary>
    public Leadership? Leading { get; internal set; }

    public Transfer? Transfer { get; internal set; }

    public CheckpointInstall? Install { get; internal set; }

    /// <summary>The checkpoint for which fetched segments are held, also after a failure; 0 if there is none.</summary>
    public long FetchIndex { get; internal set; }

    /// <summary>Not null while this member recovers its log.</summary>
    public LogRecoveryState? Recovery { get; internal set; }

    /// <summary>Null for a node without a data directory, which takes no part in <see cref="PeerDecider"/>.</summary>
    public IncarnationState? Incarnations { get; }

    /// <summary>Not null for a short time after the start.</summary>
    public StartupGuard? StartupGuard { get; internal set; }

    public bool IsProbeTimerArmed { get; internal set; }

    /// <summary>The newest checkpoint on this member's disk; what a lagging follower is sent.</summary>
    public CheckpointManifest? Checkpoint { get; internal set; }

    /// <summary>The commit index last written to the journal.</summary>
    public long WrittenCommit { get; internal set; }

    /// <summary>The newest write sequence at the last heartbeat, used to detect an idle log.</summary>
    public long WriteAtHeartbeat { get; internal set; }

    /// <summary>Read index requests that were forwarded to the leader, and their indexes while uncommitted.</summary>
    public Dictionary<long, (TimeSpan AskedAt, long? Index)> ForwardedReads { get; } = [];

    /// <summary>The highest term in which an earlier launch of this member can have led or voted.</summary>
    public long EarlierLaunchesTerm { get; internal set; }

    /// <summary>Forwarded batches that this launch has accepted.</summary>
    public ForwardedBatches ForwardedFrom { get; } = new();

    /// <summary>A random id of this launch.</summary>
    public long LaunchId { get; }

    public long ForwardSequence { get; internal set; }

    public RefusedForwards RefusedForwards { get; } = new();

    /// <summary>Whether this member has appended or forwarded proposals of its own in this term.</summary>
    public bool HasProposed { get; internal set; }

    /// <summary>Batches handed to the apply actor and not applied yet.</summary>
    public Queue<(long LastIndex, long Bytes)> Applying { get; } = new();

    public long ApplyingBytes { get; internal set; }

    /// <summary>What was last announced.</summary>
    public (MemberId Leader, long Term, RaftRole Role) Announced { get; internal set; } = (default, -1, default);

    /// <summary>The next request context. It starts at a random value so that launches do not share contexts.</summary>
    public long NextContext { get; internal set; }

    /// <summary>The number for the next read request of this member.</summary>
    public long TakeContext() => NextContext++;

    /// <summary>A wait between one and two election timeouts.</summary>
    internal TimeSpan DrawElectionTimeout() =>
        Settings.ElectionTimeout + TimeSpan.FromTicks(_random.NextInt64(Settings.ElectionTimeout.Ticks));

    /// <summary>Never 0. The nonce adds to the seed, which has only 31 bits.</summary>
    internal ulong DrawRecordName() => ((ulong)_random.NextInt64() ^ (Settings.Incarnations?.Nonce ?? 0)) | (1UL << 63);

    private TimeSpan DrawFirstTimeout() =>
        Settings.HeartbeatInterval + TimeSpan.FromTicks(_random.NextInt64(Settings.ElectionTimeout.Ticks));
}
