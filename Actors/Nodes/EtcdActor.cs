using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Checkpoints;
using ActorEtcd.Compaction;
using ActorEtcd.Dispatch;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Problems;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Raft.Shell;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using ActorEtcd.V2;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorEtcd.Nodes;

/// <summary>
/// The root of a node, <c>/user/etcd</c>. It loads the state, starts the other actors, and stops the whole node if one of them fails.
/// Only a watch hub that lacks memory is restarted.
/// <code>
/// LogRecovered        opens the store from the checkpoint, on the blocking I/O dispatcher
/// LongLogRecovered    likewise
/// StateOpened         starts the other actors and reports the node as started, or first has a long log replayed
/// LogReplayed         starts Raft and the actors that need it
/// LeadershipChanged   forwarded to the actors that depend on the leader
/// InstallCheckpoint   starts a CheckpointInstallActor
/// MembersChanged      forwarded; the node stops if this member was removed
/// MemberRemoved       a peer reports this member's removal; the node stops
/// InitialHashCheck    the node is reported as started, or stops if its data differs
/// LogRecoveryCompleted  reported to the host
/// HistoryConflict     a peer knows this member with unrelated data; the node stops
/// MemberIdInUse       another process runs as this member; the node stops
/// CheckpointNow       forwarded to the apply actor
/// PurgeSegment        likewise
/// StopNode            stops the log after pending writes, then the other actors
/// StateCorrupted        starts a repair if a segment is corrupt; otherwise the node stops
/// SegmentRepaired       opens the state again
/// LogUnusable         the node stops
/// </code>
/// </summary>
internal sealed class EtcdActor : UntypedActor
{
    /// <summary>The dispatcher of the actors that every request crosses.</summary>
    private const string Dispatcher = "akka.etcd.dispatcher";

    /// <summary>The same for Raft, its log and the probes of peers, which must not wait behind client work.</summary>
    private const string ConsensusDispatcher = "akka.etcd.consensus-dispatcher";

    private const string ReplayName = "replay", WatchName = "watch", V2WatchName = "v2-watch";

    // Long enough for a member that was removed during a partition to learn of it when it reconnects.
    private static readonly TimeSpan ForgetPeerAfter = TimeSpan.FromMinutes(1);

    private readonly EtcdSettings _settings;
    private readonly INodeStarter _starter;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RaftStatusHolder _status = new();
    private readonly RequestCounters _counters = new();

    // Segments that were repaired before the state could be opened.
    private readonly List<long> _reopened = [];
    private IActorRef _logActor = ActorRefs.Nobody;
    private IActorRef _opener = ActorRefs.Nobody;
    private IActorRef _repair = ActorRefs.Nobody;
    private IActorRef _apply = ActorRefs.Nobody;
    private IActorRef _raft = ActorRefs.Nobody;
    private IActorRef _requests = ActorRefs.Nobody;
    private IActorRef _lease = ActorRefs.Nobody;
    private IActorRef _compaction = ActorRefs.Nobody;
    private IActorRef _space = ActorRefs.Nobody;
    private IActorRef _members = ActorRefs.Nobody;
    private IActorRef _peers = ActorRefs.Nobody;
    private IActorRef _hashes = ActorRefs.Nobody;
    private IActorRef _scrub = ActorRefs.Nobody;
    private IActorRef _v2Clock = ActorRefs.Nobody;
    private OpenState? _opening;
    private LogRecovered? _recovered;
    private LongLogRecovered? _longLog;
    private StateParts? _state;
    private RunningNode? _node;
    private bool _hasFailed;
    private bool _isRemoved;
    private bool _isStopping;

    public EtcdActor(EtcdSettings settings, INodeStarter starter)
    {
        _settings = settings;
        _starter = starter;
    }

    /// <summary>The name of the root actor below <c>/user</c>.</summary>
    public static string Name => "etcd";

    public static Props Props(EtcdSettings settings, INodeStarter starter)
        => Akka.Actor.Props.Create(() => new EtcdActor(settings, starter));

    protected override void PreStart()
    {
        try
        {
            StartLog();
        }
        catch (Exception unmade)
        {
            Fail(ReasonOf(unmade), unmade);
            Context.Stop(Self);
        }
    }

    protected override void PreRestart(Exception reason, object message)
    {
        Fail(ReasonOf(reason), reason);
        base.PreRestart(reason, message);
    }

    // An application's guardian would restart this actor forever. The failure has already been reported.
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop() => _status.Serving.Close();

    private void StartLog()
    {
        LostRequests.ListenIn(Context.System);

        // If either plug-in stops, the log actor would wait forever for its replay.
        var persistence = Persistence.Instance.Apply(Context.System);
        Context.Watch(persistence.JournalFor(_settings.Log.Journal));
        Context.Watch(persistence.SnapshotStoreFor(_settings.Log.Snapshots));

        var raft = _settings.Raft;
        var log = LogActor.Props(raft.Id, raft.FlushWithin, _settings.Log, raft.WindowBytes);
        _logActor = Context.ActorOf(log.WithDispatcher(ConsensusDispatcher), "log");
        _opener = Context.ActorOf(StateOpenerActor.Props(_settings), "opener");
        _repair = Context.ActorOf(RepairActor.Props(_settings), "repair");
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        // The hubs hold only what clients have asked for. A restart ends the watches, and their clients resume them.
        if (failure is OutOfMemoryException && Sender.Path.Name is WatchName or V2WatchName)
        {
            return Directive.Restart;
        }

        Fail($"{Sender.Path.Name} failed: {ReasonOf(failure)}", failure);
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LeadershipChanged changed:
                _requests.Tell(changed);
                _lease.Tell(changed);
                _compaction.Tell(changed);
                _space.Tell(changed);
                _hashes.Tell(changed);
                _v2Clock.Tell(changed);
                _members.Tell(changed);
                _peers.Tell(changed);
                break;
            case LogRecovered recovered:
                _recovered = Prepare(recovered);
                Open(recovered.Manifest);
                break;
            case LongLogRecovered longLog:
                _longLog = longLog;
                Open(longLog.Manifest);
                break;
            case LogReplayed replayed:
                Context.Stop(Sender);
                StartRaft(Prepare(replayed.Rest));
                break;
            case StateOpened opened:
                Start(opened);
                break;
            case InstallCheckpoint install:
                var parts = new CheckpointInstallParts(
                    _logActor, _opener, _apply, _raft, _settings.AuthTokens, _node!.Memory);
                Context.ActorOf(CheckpointInstallActor.Props(install.Manifest, parts), $"install-{install.Manifest.Index}");
                break;
            case MembersChanged changed:
                Follow(changed);
                break;
            case MemberRemoved:
                Leave();
                break;
            case LogRecoveryCompleted:
                _settings.OnLogRegained();
                break;
            case HistoryConflict conflict:
                Fail(conflict.Reason, cause: null);
                break;
            case MemberIdInUse refusal:
                Fail(JoinProblems.IdInUse(refusal.Peer, refusal.Reason).Line, cause: null);
                break;
            case InitialHashCheck { Differs: true }:
                Fail($"{_settings.Raft.Id} found data inconsistency with peers", cause: null);
                break;
            case InitialHashCheck:
                _starter.Started(_node!);
                break;
            case CheckpointNow:
                _apply.Tell(message);
                break;
            case PurgeSegment:
                _apply.Forward(message);
                break;
            case StateCorrupted { Segment: not null } corrupted:
                // The root requested the state from the opener, so it receives the result of the repair.
                _repair.Tell(corrupted, Sender.Equals(_opener) ? Self : Sender);
                break;
            case StateCorrupted corrupted:
                Fail(corrupted.Reason, cause: null, isCorruption: true);
                break;
            case SegmentRepaired repaired:
                _reopened.Add(repaired.Segment.Id);
                _opener.Tell(_opening!);
                break;
            case SegmentIntact:
                _repair.Tell(message);
                break;
            case LogUnusable unusable:
                Fail(unusable.Reason, cause: null, unusable.IsCorruption);
                break;
            case StopNode:
                _isStopping = true;
                _logActor.Tell(StopLog.Instance);
                break;
            case Terminated log when _isStopping && log.ActorRef.Equals(_logActor):
                Context.Stop(Self);
                break;
            case Terminated terminated:
                Fail($"{terminated.ActorRef.Path.Name} stopped", cause: null);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Open(CheckpointManifest? checkpoint)
    {
        _opening = new OpenState(checkpoint ?? StateOpenerActor.Bootstrap(_settings), IsStart: true);
        _opener.Tell(_opening);
    }

    private void Start(StateOpened opened)
    {
        (var recovered, _recovered) = (_recovered, null);
        _settings.AuthTokens.PassOver(
            recovered is null ? _longLog!.CommitIndex : recovered.BaseIndex + recovered.Entries.Length);
        _state = StartState(opened);
        if (recovered is not null)
        {
            StartRaft(recovered);
            return;
        }

        // An entry that reads a corrupt record waits for the scrubber to have it repaired.
        StartScrub();
        var replay = LogReplayActor.Props(opened.Manifest, _longLog!, _logActor, _apply, _settings.Raft.WindowBytes);
        Context.ActorOf(replay, ReplayName);
        WatchChildren();
    }

    private StateParts StartState(StateOpened opened)
    {
        // Opening the state has verified the repaired segments.
        _reopened.ForEach(id => _repair.Tell(new SegmentIntact(id)));
        var applier = opened.Applier;
        var views = new ViewSource(applier.Store.View);
        var replicated = new ReplicatedSource(applier.Members, applier.Alarms, opened.Manifest.Index, applier.Auth, new V2Source(applier.V2.State, applier.V2.Counters))
        {
            Versions = applier.Versions,
            Leases = applier.Leases.Use,
        };
        _settings.Peers.Follow(replicated.Members);
        _requests = Context.ActorOf(
            RequestBatcherActor.Props(_settings.Requests, _counters, opened.Manifest.Index, _settings.AuthTokens as ICommitObserver).WithDispatcher(Dispatcher),
            "requests");
        var memory = new MemoryQuota(_settings.MemoryQuotaBytes, views, replicated)
        {
            HeapBytes = _settings.HeapBytes,
            EarlierBytes = _settings.EarlierMemoryQuotaBytes,
            MayCompact = _settings.AutoCompaction.CompactsNearQuota,
        };
        var applySettings = _settings.Apply with
        {
            Member = _settings.Raft.Id,
            WindowBytes = _settings.Raft.WindowBytes,
            Progress = _status.Checkpoints,
            IsSendingCheckpoint = () => _status.IsSendingCheckpoint,
        };
        var watch = Context.ActorOf(WatchHubActor.Props(views, _settings.Watch).WithDispatcher(Dispatcher), WatchName);
        _lease = Context.ActorOf(
            LeaseActor.Props(
                _settings.Lease with { MayCheckpoint = MayCheckpointLeases },
                _requests,
                _settings.RequestIds,
                new RemotePeerDirectory(Context.System, () => replicated.Members).LeaseOf,
                () => _status.Current.Term).WithDispatcher(Dispatcher),
            "lease");
        _compaction = Context.ActorOf(
            AutoCompactionActor.Props(_settings.AutoCompaction, _settings.Raft.Id, _requests, _settings.RequestIds, views),
            "compaction");
        _space = Context.ActorOf(
            SpaceAlarmActor.Props(
                new SpaceAlarmSettings(_settings.Raft.Id, _settings.QuotaBytes)
                {
                    Memory = memory,
                    Raised = _settings.SpaceAlarmRaised,
                },
                _requests,
                _settings.RequestIds,
                views,
                replicated),
            "space");
        var v2Watch = Context.ActorOf(V2WatchHubActor.Props(replicated.V2), V2WatchName);
        _v2Clock = Context.ActorOf(
            V2ClockActor.Props(_settings.Raft.Id, _requests, _settings.RequestIds, replicated.V2), "v2-clock");
        var checkpoint = Context.ActorOf(CheckpointActor.Props(_settings.Segments, _logActor, _settings.Apply, opened.Manifest), "checkpoint");
        var listeners = new ApplyListeners(_requests, watch, _lease, checkpoint) { V2Watch = v2Watch };
        _apply = Context.ActorOf(
            ApplyActor.Props(applier, opened.Manifest, listeners, views, replicated, applySettings)
                .WithDispatcher(Dispatcher),
            "apply");
        var segments = Context.ActorOf(SegmentsActor.Props(_settings.Segments, _settings.SegmentTransfer, views), "segments");
        return new StateParts(views, replicated, memory, watch, v2Watch, segments);
    }

    private void StartRaft(LogRecovered recovered)
    {
        var (views, replicated, memory, watch, v2Watch, segments) = _state!;
        _status.Serving.Space = _settings.Apply.Space;
        _status.Serving.IsNameApplied = () => replicated.Members.Find(_settings.Raft.Id) is { Name.Length: > 0 };
        _status.Pair.NameOf = member => replicated.Members.Find(member)?.Name;
        _raft = Context.ActorOf(
            RaftActor.Props(
                _settings.Raft,
                recovered,
                _logActor,
                _apply,
                segments,
                system => new RemotePeerDirectory(system, () => replicated.Members),
                _status,
                clock: null).WithDispatcher(ConsensusDispatcher),
            "raft");
        _members = Context.ActorOf(
            MembersActor.Props(
                _settings.Raft.Id, () => replicated.Members, _settings.Reachability, _settings.Peers, new QuorumStanding(_status), _settings.Raft.ElectionTimeout, _raft)
                .WithDispatcher(ConsensusDispatcher),
            MembersActor.Name);
        if (_settings.HasClusterOfMembers && PeersActor.IsPossibleIn(Context.System))
        {
            _peers = Context.ActorOf(PeersActor.Props(_settings.Peers, _raft, _members, ForgetPeerAfter), PeersActor.Name);
        }

        StartChecks(views, replicated);
        WatchChildren();
        _status.RoundTripMeasured = _settings.RoundTripMeasured;
        _requests.Tell(new UseRaft(_raft));
        _log.Debug(
            "recovered the store at revision {0}, applied index {1}, {2} log entries behind it",
            views.Current.Revision,
            recovered.BaseIndex,
            recovered.Entries.Length);
        var actors = new NodeActors(_requests, _apply, watch, _lease, _raft)
        {
            Space = _space,
            Members = _members,
            Scrub = _scrub,
            V2Watch = v2Watch,
        };
        _node = new RunningNode(_settings, views, replicated, _status, _counters, actors, memory);
        if (!_settings.HashCheck.CheckAtStart)
        {
            _starter.Started(_node);
        }
    }

    // The replay actor is the only one that ends before the node.
    private static void WatchChildren()
    {
        foreach (var child in Context.GetChildren().Where(static child => child.Path.Name != ReplayName))
        {
            Context.Watch(child);
        }
    }

    // The bootstrap entries are queued before Raft starts, so they precede its writes in the log.
    private LogRecovered Prepare(LogRecovered recovered)
    {
        if (_settings.ForceNewCluster && InitialLog.UsesArbiter(recovered, _settings.Raft.Id))
        {
            _log.Warning(
                "forcing one member of a pair with an arbiter: this directory may be outdated, and whatever the other "
                + "member wrote alone is given up. Keep that member stopped, and keep its data directory if it exists");
        }

        var prepared = InitialLog.Prepare(recovered, _settings);
        var kept = recovered.Entries.Zip(prepared.Entries).TakeWhile(static pair => ReferenceEquals(pair.First, pair.Second)).Count();
        if (prepared.Entries.Skip(kept).Any(IsBump))
        {
            UseLevelOfBump();
            _log.Info("raising the revision by {0}, because other voters may have written", _settings.RevisionBump);
        }

        if (prepared.Entries.Length > kept)
        {
            _logActor.Tell(new PersistTermAndVote(Sequence: 0, prepared.Term, prepared.Vote));
            _logActor.Tell(new PersistEntries(
                Sequence: 0,
                recovered.BaseIndex + kept,
                prepared.Entries[kept..],
                prepared.CommitIndex));
        }

        return prepared;

        static bool IsBump(LogEntry entry) => entry.Kind == EntryKind.Command && CommandCodec.BumpOf(entry.Data) > 0;
    }

    // Earlier releases must be locked out before the entry is stored. Raft has not started yet, so this may block.
    private void UseLevelOfBump()
    {
        try
        {
            _settings.Peers.Levels.Raise(BumpRequest.Level);
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"cannot record feature level {BumpRequest.Level}; free disk space, and force this member again",
                failure);
        }
    }

    private void StartChecks(ViewSource views, ReplicatedSource replicated)
    {
        _hashes = Context.ActorOf(
            HashCheckActor.Props(
                _settings.HashCheck with
                {
                    Space = _settings.Apply.Space,
                    CanContinueAlone = voter => _status.Pair.Current.CanContinueAlone(voter),
                },
                _settings.Raft.Id,
                views,
                replicated,
                system =>
                {
                    var directory = new RemotePeerDirectory(system, () => replicated.Members);
                    return member => directory.Find(member, HashCheckActor.Name);
                },
                _status.MatchOf,
                _requests,
                _settings.RequestIds,
                _settings.HashCheckCounters).WithDispatcher(CheckpointActor.Dispatcher),
            HashCheckActor.Name);
        if (_scrub.IsNobody())
        {
            StartScrub();
        }
    }

    private void StartScrub() => _scrub = Context.ActorOf(
        ScrubActor.Props(_settings.Segments, _settings.ScrubBytesPerSecond, _settings.HashCheckCounters)
            .WithDispatcher(CheckpointActor.Dispatcher),
        "scrub");

    // Renewing a lease with a checkpoint needs space in the log.
    private bool MayCheckpointLeases() => _settings.Apply.Space is { IsFull: false, IsQuorumFull: false };

    private void Follow(MembersChanged changed)
    {
        _settings.Peers.Follow(changed.Members);
        _members.Tell(changed);
        _peers.Tell(changed);
        _settings.MembersChanged?.Invoke(changed.Members);
        if (changed.Members.IsRemoved(_settings.Raft.Id))
        {
            Leave();
        }
    }

    private void Leave()
    {
        if (!_isRemoved)
        {
            _isRemoved = true;
            _status.Serving.Removed();
            _settings.OnRemoved();
        }
    }

    // Akka.NET wraps a constructor failure in a generic exception; the inner one has the cause.
    private static string ReasonOf(Exception failure)
        => failure is OutOfMemoryException and not InsufficientMemoryException ? MemoryCost.FullHeap
            : failure.InnerException is null ? failure.Message
            : $"{failure.Message}: {failure.GetBaseException().Message}";

    private void Fail(string reason, Exception? cause, bool isCorruption = false)
    {
        if (_hasFailed)
        {
            return;
        }

        _hasFailed = true;
        _log.Error(cause, "The node has failed and is stopping: {0}", reason);
        if (!_starter.NotStarted(reason, isCorruption))
        {
            var isCorrupt = isCorruption || cause is SegmentCorruptedException;
            _settings.OnFatal(isCorrupt ? $"{reason}. {CorruptionRemedy()}" : reason);
        }
    }

    private string CorruptionRemedy() => _settings.Peers.Members.Any(member => member != _settings.Raft.Id)
        ? "Check the disk, and start this member again to recover its data from the other members"
        : CorruptionProblems.NoOtherMember(_settings.SalvageCommand).Line;

    /// <summary>What is running before Raft starts.</summary>
    private sealed record StateParts(
        ViewSource Views,
        ReplicatedSource Replicated,
        MemoryQuota Memory,
        IActorRef Watch,
        IActorRef V2Watch,
        IActorRef Segments);
}
