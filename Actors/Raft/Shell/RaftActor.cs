using ActorEtcd.Apply;
using ActorEtcd.Checkpoints;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Problems;
using ActorEtcd.Raft.Arbiter;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>
/// The FSM shell around <see cref="RaftCore"/>. A handler passes its message to the core, carries out the effects in order and switches
/// to the resulting role. Each role has a partial file; these messages are common to all:
/// <code>
/// PeerMessage                                    validated by the core, then handled by role
/// LogPersisted                                   releases messages that waited for the write
/// AppliedTo                                      sends the next batch to the apply actor
/// FlushTick                                      sends commit notices, after queued proposals that may carry the index
/// NoticeTick                                     sends commit notices that no append has carried
/// RoundTick                                      sends an overdue read round to the remaining voters
/// ProbeTick                                      probes peers that have not confirmed this incarnation
/// IncarnationTableSaved                          continues a log recovery
/// LogRead                                        applies or sends entries that were dropped from memory
/// CheckpointSaved                                drops the entries that it covers
/// CheckpointFetched, CheckpointFetchFailed, CheckpointInstalled   advances a checkpoint install
/// ConfigurationApplied                           adopts the configuration
/// ForeignPeerMessage                             dropped, and logged once
/// ForwardNotSent                                 returns the proposals to the request batcher
/// LeaderSuspected                                ignored except by a follower
/// PeerDown                                       starts a failover if the peer is the leader
/// ArbiterTick, ArbiterResponse                   decides whether one member of a pair continues alone
/// HealthMessage                                  updates the verdicts on this member's links and disk
/// </code>
/// The actor is never restarted after a failure, because its state may be inconsistent.
/// </summary>
internal sealed partial class RaftActor : FSM<RaftRole, RaftState>, IWithTimers
{
    private const string ElectionTimer = "election";
    private const string HeartbeatTimer = "heartbeat";
    private const string RoundTimer = "round";
    private const string NoticeTimer = "notice";

    private readonly RaftSettings _settings;
    private readonly IActorRef _logActor;
    private readonly IActorRef _apply;
    private readonly IActorRef _segments;
    private readonly IPeerDirectory _peers;
    private readonly RaftStatusHolder _status;
    private readonly Func<TimeSpan> _clock;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<RaftEffect> _effects = [];
    private readonly Dictionary<long, (IActorRef Requester, long RequestId)> _reads = [];
    private readonly List<IActorRef> _transferRequesters = [];
    private readonly HashSet<MemberId> _unknownPeers = [];

    private IActorRef _proposer = ActorRefs.Nobody;
    private IDisposable? _heartbeats;
    private long _lastProposal;
    private bool _isFlushScheduled;
    private bool _isRoundAwaited;
    private bool _areEntriesAwaited;
    private long _leaderChanges;
    private long _ledTerm;
    private TimeSpan _heartbeatAt;
    private long _proposalsRefused;

    public RaftActor(
        RaftSettings settings,
        Handover<LogRecovered> recovered,
        IActorRef logActor,
        IActorRef apply,
        IActorRef segments,
        Func<ActorSystem, IPeerDirectory> peers,
        RaftStatusHolder status,
        Func<TimeSpan>? clock)
    {
        _settings = settings;
        _logActor = logActor;
        _apply = apply;
        _segments = segments;
        _peers = peers(Context.System);
        _status = status;
        var scheduler = Context.System.Scheduler;
        _clock = clock ?? (() => scheduler.HighResMonotonicClock);
        StartWith(RaftRole.Follower, new RaftState(settings, recovered.Take()));
        When(RaftRole.Follower, Follow);
        When(RaftRole.PreCandidate, PreCampaign);
        When(RaftRole.Candidate, Campaign);
        When(RaftRole.Leader, Lead);
        OnTransition(LogTransition);
        Initialize();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>
    /// <paramref name="recovered"/> is the replayed log; the apply actor must start at its manifest's index. The parent receives
    /// <see cref="LeadershipChanged"/> and <see cref="InstallCheckpoint"/>. A custom <paramref name="clock"/> must advance with the
    /// scheduler.
    /// </summary>
    public static Props Props(
        RaftSettings settings,
        LogRecovered recovered,
        IActorRef logActor,
        IActorRef apply,
        IActorRef segments,
        Func<ActorSystem, IPeerDirectory> peers,
        RaftStatusHolder status,
        Func<TimeSpan>? clock)
    {
        var log = new Handover<LogRecovered>(recovered);
        return Akka.Actor.Props.Create(() => new RaftActor(settings, log, logActor, apply, segments, peers, status, clock));
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(PeerDown));
        Context.System.EventStream.Subscribe(Self, typeof(ForwardNotSent));
        _logActor.Tell(AttachRaft.Instance);
        Self.Tell(StartTick.Instance);
        if (_settings.Arbiter is not null)
        {
            StartArbiterTicks();
        }
    }

    protected override void PostStop()
    {
        _heartbeats?.Dispose();
        _arbiterTicks?.Dispose();
        base.PostStop();
    }

    /// <summary>Handles the messages that are common to all roles.</summary>
    private State<RaftRole, RaftState> Common(Event<RaftState> e)
    {
        switch (e.FsmEvent)
        {
            case PeerMessage m:
                return OnPeer(m);
            case LogPersisted m:
                RaftCore.Persisted(StateAtNow(), m.Sequence, _effects);
                return ExecuteEffects();
            case AppliedTo m:
                RaftCore.Applied(StateAtNow(), m.Index, _effects);
                return ExecuteEffects();
            case FlushTick:
                _isFlushScheduled = false;
                return Flush();
            case NoticeTick:
                _areEntriesAwaited = false;
                return Flush();
            case RoundTick:
                _isRoundAwaited = false;
                RaftCore.RoundTimeout(StateAtNow(), _effects);
                return ExecuteEffects();
            case ReadIndex m:
                return Read(m);
            case StartTick:
                RaftCore.Start(StateAtNow(), _effects);
                return ExecuteEffects();
            case ProbeTick:
                RaftCore.ProbeTimeout(StateAtNow(), _effects);
                return ExecuteEffects();
            case IncarnationTableSaved m:
                RaftCore.IncarnationsSaved(StateAtNow(), m.Table, _effects);
                return ExecuteEffects();
            case LogRead { IsPiece: true } m:
                RaftCore.PieceRead(StateAtNow(), m, _effects);
                return ExecuteEffects();
            case LogRead m:
                RaftCore.LogRead(StateAtNow(), m.Log, _effects);
                return ExecuteEffects();
            case CheckpointSaved m:
                RaftCore.CheckpointSaved(StateAtNow(), m.Manifest, _effects);
                return ExecuteEffects();
            case CheckpointFetched m when m.Number == _fetchNumber:
                ReceiveEnded(isSuccess: true);
                RaftCore.CheckpointFetched(StateAtNow(), m.Manifest, _effects);
                return ExecuteEffects();
            case CheckpointFetchFailed m when m.Number == _fetchNumber:
                ReceiveEnded(isSuccess: false);
                _settings.Checkpoints.ReceiveFailed(m.Failure);
                _log.Warning(ResourceProblems.FetchFailed(m.Manifest.Index, m.Reason).Line);
                RaftCore.CheckpointFetchFailed(StateAtNow(), m.Manifest, _effects);
                return ExecuteEffects();
            case CheckpointFetched or CheckpointFetchFailed:
                // That fetch has been replaced or ended, and its segments may be gone.
                return Stay();
            case CheckpointInstalled m:
                _settings.Checkpoints.InstallChanged(isUnderWay: false);
                RaftCore.CheckpointInstalled(StateAtNow(), m.Manifest.Index, m.Manifest.Term, _effects);
                return ExecuteEffects();
            case ForeignPeerMessage m:
                LogForeign(m);
                return Stay();
            case HealthMessage m:
                return OnHealth(m);
            case ArbiterTick:
                return OnArbiterTick();
            case ArbiterResponse m:
                return OnArbiterResponse(m);
            case PeerDown m:
                StateData.Health.Links.Dialed(m.Member, m.IsPortClosed);
                RaftCore.PeerDown(StateAtNow(), m.Member, _effects, m.IsStranger);
                return ExecuteEffects();
            case ForwardNotSent m:
                Proposing.OnRefused(StateAtNow(), m.Refusal, _effects);
                return ExecuteEffects();
            case LeaderSuspected:
                return Stay();
            case ConfigurationApplied m:
                RaftCore.ConfigurationApplied(StateAtNow(), m.Configuration, _effects);
                return ExecuteEffects();
            default:
                Unhandled(e.FsmEvent);
                return Stay();
        }
    }

    private State<RaftRole, RaftState> OnPeer(PeerMessage message)
    {
        var state = StateAtNow();
        if (_peers.IsRemoved(message.From))
        {
            RaftCore.ReceiveFromRemoved(state, message, _effects);
            return ExecuteEffects();
        }

        if (message is PeerMessage.HeartbeatReply reply && reply.Term == state.Term)
        {
            _status.RoundTripMeasured?.Invoke(reply.From, state.Now - TimeSpan.FromTicks(reply.SentAtTicks));
        }

        RaftCore.Receive(state, message, _effects);
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> OnElectionTick()
    {
        RaftCore.ElectionTick(StateAtNow(), _effects);
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> Read(ReadIndex read)
    {
        var state = StateAtNow();
        var context = state.TakeContext();
        _reads.Add(context, (Sender, read.RequestId));
        RaftCore.ReadIndex(state, context, _effects);
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> Propose(Propose propose)
    {
        (_proposer, _lastProposal) = (Sender, propose.Number);
        RaftCore.Propose(StateAtNow(), propose.Payloads, _effects, propose.IsReserved);
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> ChangeConfiguration(ProposeConfigurationChange m)
    {
        (_proposer, _lastProposal) = (Sender, m.Number);
        RaftCore.ProposeConfigurationChange(StateAtNow(), m.Change, _effects);
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> Transfer(TransferLeadership m)
    {
        var state = StateAtNow();
        if (state.Transfer is { } under && !m.Target.IsNone && under.Target != m.Target)
        {
            Sender.Tell(new LeadershipTransferFailed($"a leadership transfer to member {under.Target} is in progress"));
            return Stay();
        }

        _transferRequesters.Add(Sender);
        RaftCore.TransferLeadership(state, m.Target, _effects);
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> Flush()
    {
        RaftCore.Flush(StateAtNow(), _effects);
        return ExecuteEffects();
    }

    private void ScheduleFlush()
    {
        if (!_isFlushScheduled)
        {
            _isFlushScheduled = true;
            Self.Tell(FlushTick.Instance);
        }
    }

    /// <summary>Updates the core's clock and the backlog of checkpoints before a call.</summary>
    private RaftState StateAtNow()
    {
        var now = _clock();
        if (now > StateData.Now)
        {
            StateData.Now = now;
        }

        StateData.Flow.SetCheckpointBacklog(_status.Checkpoints.BacklogBytes);
        StateData.Flow.SetLacksSpace(
            _status.Checkpoints.HasFailed || !_status.Serving.Space.HasRoomForQueue(_settings.WindowBytes));
        return StateData;
    }

    /// <summary>Carries out the effects of a call and switches the FSM to the core's role.</summary>
    private State<RaftRole, RaftState> ExecuteEffects()
    {
        foreach (var effect in _effects)
        {
            CarryOut(effect);
        }

        _effects.Clear();
        if (_sentTo.Count > 0)
        {
            EndSending();
        }

        Publish();
        return StateData.Role == StateName ? Stay() : GoTo(StateData.Role);
    }

    private void Publish()
    {
        var s = StateData;
        var last = _status.Current;
        PublishOutage();
        _status.Serving.Observe(s);
        _status.Pair.HearsPeer = s.Pair.Peer.IsHeard(s.Now);
        _status.Pair.HasMetPeer = s.Pair.Peer.HasMet;
        if (s.Pair.IsHolder != _status.Pair.Current.IsHolder)
        {
            PublishPair();
        }

        var heardLeaderLately = s.LeaderHeardAt > TimeSpan.Zero
            && s.Now - s.LeaderHeardAt - s.Health.Outage.PausedFor < _settings.ElectionTimeout;
        _status.ExpectsLeader = !s.Leader.IsNone || heardLeaderLately;
        if (!ReferenceEquals(last, RaftStatus.Unknown)
            && last.CommitIndex == s.Log.CommitIndex && last.AppliedIndex == s.Log.AppliedIndex
            && last.LastIndex == s.Log.LastIndex && last.DurableIndex == s.Log.DurableIndex
            && last.Role == s.Role && last.Term == s.Term && last.Leader == s.Leader
            && last.ProposalsRefused == _proposalsRefused)
        {
            return;
        }

        _status.Current = new RaftStatus(
            s.Role,
            s.Term,
            s.Leader,
            s.Log.CommitIndex,
            s.Log.LastIndex,
            s.Log.AppliedIndex,
            s.Log.DurableIndex,
            s.Configuration.IsLearner(s.Id),
            _leaderChanges,
            _proposalsRefused);
    }

    private void LogTransition(RaftRole from, RaftRole to)
    {
        if (from != to)
        {
            _log.Info(
                "{0} became {1} at term {2} (was {3}, commit {4})",
                StateData.Id,
                NameOf(to),
                StateData.Term,
                NameOf(from),
                StateData.Log.CommitIndex);
        }
    }

    private static string NameOf(RaftRole role) => role switch
    {
        RaftRole.PreCandidate => "pre-candidate",
        RaftRole.Candidate => "candidate",
        RaftRole.Leader => "leader",
        _ => "follower",
    };

    private sealed class StartTick : INodeMessage
    {
        public static readonly StartTick Instance = new();
    }

    private sealed class FlushTick : INodeMessage
    {
        public static readonly FlushTick Instance = new();
    }

    private sealed class ElectionTick : INodeMessage
    {
        public static readonly ElectionTick Instance = new();
    }

    private sealed class NoticeTick : INodeMessage
    {
        public static readonly NoticeTick Instance = new();
    }

    private sealed class RoundTick : INodeMessage
    {
        public static readonly RoundTick Instance = new();
    }

    private sealed class HeartbeatTick : INodeMessage
    {
        public static readonly HeartbeatTick Instance = new();
    }
}
