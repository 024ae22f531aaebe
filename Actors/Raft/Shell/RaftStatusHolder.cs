using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Flow;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Raft.Shell;

/// <summary>
/// Carries the status from the Raft actor, its only writer, to any thread that wants to read it without
/// asking the actor.
/// </summary>
internal sealed class RaftStatusHolder
{
    private readonly long[] _moves = new long[Enum.GetValues<MoveReason>().Length];
    private volatile RaftStatus _current = RaftStatus.Unknown;
    private volatile ImmutableDictionary<MemberId, long> _matches = ImmutableDictionary<MemberId, long>.Empty;
    private volatile bool _expectsLeader;
    private volatile bool _isSendingCheckpoint;
    private volatile DiskHealth _disk;
    private long _lateHeartbeats;
    private long _heartbeatDelayTicks;

    public RaftStatus Current
    {
        get => _current;
        internal set => _current = value;
    }

    /// <summary>There is a leader, or one was heard within an election timeout and a successor is about to be elected.</summary>
    public bool ExpectsLeader
    {
        get => _expectsLeader && Serving.Outage == Outage.None;
        internal set => _expectsLeader = value;
    }

    /// <summary>See <see cref="Checkpointing.IsSending"/>; as of the last heartbeat.</summary>
    public bool IsSendingCheckpoint
    {
        get => _isSendingCheckpoint;
        internal set => _isSendingCheckpoint = value;
    }

    public DiskHealth Disk
    {
        get => _disk;
        internal set => _disk = value;
    }

    public StallMonitor Stall { get; } = new();

    public BacklogMonitor Backlog { get; } = new();

    /// <summary>The one part that Raft reads.</summary>
    public CheckpointProgress Checkpoints { get; } = new();

    public PairStatusHolder Pair { get; } = new();

    public ServingTracker Serving { get; } = new();

    /// <summary>How often this member as the leader sent its heartbeats late, since the start.</summary>
    public long LateHeartbeats => Volatile.Read(ref _lateHeartbeats);

    /// <summary>By how much they were late in all.</summary>
    internal TimeSpan HeartbeatDelay => TimeSpan.FromTicks(Volatile.Read(ref _heartbeatDelayTicks));

    /// <summary>Called on the Raft actor's thread with the round trip of each heartbeat; must not block.</summary>
    public Action<MemberId, TimeSpan>? RoundTripMeasured { get; set; }

    /// <summary>How far the member's log matched this leader's at the last heartbeat; 0 unless this member leads.</summary>
    public long MatchOf(MemberId member) => _matches.GetValueOrDefault(member);

    /// <summary>The transfers that <see cref="Placement"/> has begun here for this reason, since the start.</summary>
    public long MovesFor(MoveReason reason) => Volatile.Read(ref _moves[(int)reason]);

    internal void CountMove(MoveReason reason) => Interlocked.Increment(ref _moves[(int)reason]);

    internal void PublishMatches(IEnumerable<Progress> members) =>
        _matches = members.ToImmutableDictionary(static progress => progress.Id, static progress => progress.Match);

    internal void CountLateHeartbeat(TimeSpan delay)
    {
        Volatile.Write(ref _lateHeartbeats, _lateHeartbeats + 1);
        Volatile.Write(ref _heartbeatDelayTicks, _heartbeatDelayTicks + delay.Ticks);
    }
}
