using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.V2;
using ActorEtcd.Watch;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Apply;

/// <summary>
/// Applies committed entries in order, publishes each batch atomically and notifies the listeners. The only writer of the store.
/// <code>
/// ApplyCommitted                      applies and publishes; sends results, events, lease changes and AppliedTo. An entry that reads a
///                                     corrupt record waits for the repair, as do later ones. Entries also wait
///                                     for a checkpoint that is behind
/// ApplyWaiting                        retries the waiting entries
/// ReleaseIndex                        frees the index; reads fail and maintenance pauses until ReplaceState
/// ReplaceState                        switches to the state of the leader's checkpoint
/// Maintenance                              runs one bounded slice of compaction or segment rewriting, and repeats while work remains
/// AwaitCompaction                     responds when the index holds no compacted revision
/// Defragment                          rewrites every segment with garbage, takes a checkpoint, then responds
/// PurgeSegment                        responds whether the corrupt records are all compacted, and if so rewrites
/// CheckpointNow                       takes a checkpoint unless one is in progress
/// CheckpointNeeded                    makes a checkpoint due, unless the last one is recent enough
/// CheckpointTaken, CheckpointFailed   completes the checkpoint in progress
/// ListLeases, ListLeaseKeys           responds from the lease table
/// CheckLeaseKeys                      responds whether the requester may use the keys of leases
/// CaptureState                        responds with the view and the other state at the same index
/// CaptureBase                         responds with the segments and the other state at the same index, for continuous backup
/// </code>
/// Invariant: a result or event is sent only after its view is published. The lease actor is notified before the client, so a client
/// can renew a lease as soon as it is granted.
/// </summary>
internal sealed partial class ApplyActor : UntypedActor, IWithTimers
{
    /// <summary>A batch is published in parts of about this many changes, to bound their memory.</summary>
    private const int PartChanges = 4096;

    private const int PartIndexBytesMin = 4 << 20;
    private const int PartIndexDivisor = 8;

    private readonly ApplyListeners _listeners;
    private readonly ViewSource _views;
    private readonly HubBacklog _watchBacklog;
    private readonly ReplicatedSource _replicated;
    private readonly ApplySettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();

    // Bounded, because Raft limits the bytes that are sent but not yet applied.
    private readonly Queue<(ApplyCommitted Committed, IActorRef Raft)> _waiting = new();
    private readonly RepairRetryBudget _retries = new();

    // Replaced as a whole when the leader's checkpoint is installed.
    private Applier _applier;

    // The last applied entry, and the terms up to it. Only inside a batch are they ahead of the published view.
    private long _index;
    private long _term;
    private TermHistory _terms;

    public ApplyActor(
        Handover<Applier> applier,
        CheckpointManifest manifest,
        ApplyListeners listeners,
        ViewSource views,
        ReplicatedSource replicated,
        ApplySettings settings)
    {
        _applier = applier.Take();
        _listeners = listeners;
        _views = views;
        _watchBacklog = new HubBacklog(settings.WatchBacklogBytes);
        _replicated = replicated;
        _settings = settings;
        _index = manifest.Index;
        _policy = new(settings, _index);
        _term = manifest.Term;
        _terms = manifest.Terms ?? TermHistory.From(_index, _term);
        _durableMark = MarkOf(manifest.Store) with { Purged = 0 };
        _replicated.Sums.Begin(_index, _applier.Store.WrittenSum, _applier.StateDigest);
        _settings.BackupFeed?.Begin(BackupPositions.Of(_applier, _index, _term), _terms);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A few thousand scattered changes can copy most of the index.</summary>
    private bool IsPartFull => _applier.Store.ChangedKeys >= PartChanges
        || _applier.Store.ReplacedIndexBytes >= Math.Max(PartIndexBytesMin, _settings.WindowBytes / PartIndexDivisor);

    private bool HasIndex => _applier.Store.View.HasIndex;

    public static Props Props(
        Applier applier,
        CheckpointManifest manifest,
        ApplyListeners listeners,
        ViewSource views,
        ReplicatedSource replicated,
        ApplySettings settings)
    {
        var state = new Handover<Applier>(applier);
        return Akka.Actor.Props.Create(() => new ApplyActor(state, manifest, listeners, views, replicated, settings));
    }

    protected override void PreStart()
    {
        _listeners.Lease.Tell(new LeasesRestored([.. _applier.Leases.Records], _index));
        Timers.StartPeriodicTimer(MaintenanceDue.Instance, MaintenanceDue.Instance, ApplySettings.UpkeepInterval);
        RequestReserve(afterGrowthOf: 0);
    }

    protected override void PostStop()
    {
        foreach (var waiting in _awaitingCompaction.Concat(_defragmenting).Concat(_awaitingCheckpoint).Concat(_checkpointing))
        {
            waiting.TryFail(EtcdError.Stopped);
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ApplyCommitted committed: Take(committed); break;
            case ApplyWaiting: ApplyThoseThatWait(); break;
            case Maintenance: DoMaintenance(); break;
            case MaintenanceDue: OnMaintenanceDue(); break;
            case AwaitCompaction wait: Await(wait.Done); break;
            case Defragment defragment: Begin(defragment); break;
            case PurgeSegment purge: Begin(purge); break;
            case ReleaseIndex: Release(); break;
            case ReplaceState replace: Replace(replace); break;
            case CheckpointNow: TakeCheckpoint(); break;
            case CheckpointNeeded needed: RequireCheckpoint(needed.Index); break;
            case CheckpointTaken taken: EndCheckpoint(taken); break;
            case CheckpointFailed: FailCheckpoint(); break;
            case ListLeases list: list.Reply.TryComplete([.. _applier.Leases.Records.Select(static l => l.Id)]); break;
            case CaptureState capture when !HasIndex: capture.Fail(EtcdError.TimeoutWaitAppliedIndex); break;
            case CaptureState capture: Capture(capture.Reply); break;
            case CaptureBase capture: capture.Reply.TryComplete(CapturedBase.Of(_applier, _index, _term)); break;
            case ListLeaseKeys list: list.Reply.TryComplete(_applier.Leases.ListKeys(list.Id)); break;
            case CheckLeaseKeys check: check.Reply.TryComplete(RefusalOf(check)); break;
            default: Unhandled(message); break;
        }
    }

    private EtcdError RefusalOf(CheckLeaseKeys check) => check.Ids
        .Select(id => _applier.Auth.CheckAll(check.Requester, _applier.Leases.KeySetOf(id), check.IsWrite))
        .FirstOrDefault(static error => error != EtcdError.None);

    private void Take(ApplyCommitted committed)
    {
        if (_waiting.Count > 0 || !Apply(committed, Sender))
        {
            _waiting.Enqueue((committed, Sender));
        }
    }

    private void ApplyThoseThatWait()
    {
        while (_waiting.TryPeek(out var next) && Apply(next.Committed, next.Raft))
        {
            _waiting.Dequeue();
        }
    }

    // The failed entry has changed nothing, so it can be applied again after the repair.
    private void AwaitRepair(SegmentCorruptedException corruption)
    {
        if (!_retries.TryRetry())
        {
            throw corruption;
        }

        _log.Warning("applying entry {0} is paused until a corrupt record is repaired: {1}", _index + 1, corruption.Message);
        Context.System.EventStream.Publish(new VerifySegment(corruption.SegmentId));
        Timers.StartSingleTimer(ApplyWaiting.Instance, ApplyWaiting.Instance, RepairRetryBudget.Interval);
    }

    // Returns false if a corrupt record or a checkpoint blocked an entry; that entry and the rest must be retried.
    private bool Apply(ApplyCommitted committed, IActorRef raft)
    {
        var clock = Context.System.Scheduler;
        var start = clock.HighResMonotonicClock;
        var configuration = _applier.Configuration;
        var auth = _applier.Auth;
        ShareWorkIfBusy(committed);
        var corruption = ApplyEntries(committed.Entries, committed.Appended);
        Announce(_applier.Publish(_index, _term));
        AnnounceAuthSince(auth);
        if (!ReferenceEquals(configuration, _applier.Configuration))
        {
            // Sent before AppliedTo, because Raft assumes that a change at an applied index is in effect.
            raft.Tell(new ConfigurationApplied(_applier.Configuration));
        }

        PublishBacklog();
        raft.Tell(new AppliedTo(_index));
        ShareWorkIfBusy(committed);
        var took = clock.HighResMonotonicClock - start;
        if (_upkeepScheduled)
        {
            _pace.Applied(took);
        }

        if (took > _settings.SlowBatch)
        {
            _replicated.Counters.CountSlowBatch();
            _log.Warning(
                "apply request took too long: {0} ms for {1} entries up to {2}",
                (long)took.TotalMilliseconds,
                committed.Entries.Length,
                _index);
        }

        RequestReserve(ReserveStepBytes);
        TakeCheckpointWhenDue();
        if (corruption is not null)
        {
            AwaitRepair(corruption);
        }

        return corruption is null && !_awaitsCheckpoint;
    }

    // Such a batch, its responses and its events each take longer than waking a thread.
    private static void ShareWorkIfBusy(ApplyCommitted committed)
    {
        const int BriefEntriesMax = 8;
        if (committed.Entries.Length > BriefEntriesMax)
        {
            InlineExecutor.ReleaseWaitingWork();
        }
    }

    private SegmentCorruptedException? ApplyEntries(ImmutableArray<LogEntry> entries, (long Index, TimeSpan At)? appended)
    {
        var clock = Context.System.Scheduler;
        var begun = clock.HighResMonotonicClock;

        // The whole batch is committed by now, so a restore to an earlier time includes none of it.
        var feed = _settings.BackupFeed;
        var committedBy = feed?.Times.Stamp(_index) ?? default;
        var sinceAppend = feed is null ? null : clock.HighResMonotonicClock - appended?.At;
        for (var at = 0; at < entries.Length; at++)
        {
            if (at % KeyLookahead.KeysMax == 0 && entries.Length > 1)
            {
                _applier.LookAhead(entries.AsSpan()[at..]);
            }

            var entry = entries[at];
            if (entry.Index <= _index)
            {
                continue;
            }

            _awaitsCheckpoint = MustAwaitCheckpoint(entry);
            if (_awaitsCheckpoint)
            {
                break;
            }

            SpillOnlyBeyondWindow(entry);
            if (IsPartFull)
            {
                PublishPart();
                begun = clock.HighResMonotonicClock;
            }

            Invariant.Check(entry.Index == _index + 1, $"entry {entry.Index} does not follow applied entry {_index}");
            var (revision, alarms) = (_applier.Store.Revision, _applier.Alarms);
            try
            {
                if (_applier.Apply(entry, _replicated.Counters) is { } malformed)
                {
                    _log.Error("skipping malformed entry {0} of term {1} on every member: {2}", entry.Index, entry.Term, malformed);
                }
            }
            catch (SegmentCorruptedException corruption)
            {
                return corruption;
            }
            catch (NoRoomForCopiesException)
            {
                AwaitSpace();
                break;
            }

            // After each entry, so that no change is hidden by a later one of the batch.
            _replicated.PublishAuth(_applier.Auth);
            _retries.Pass();
            var ended = clock.HighResMonotonicClock;
            if (_applier.LastOp is { } last)
            {
                _settings.Observer.Applied(last.Op, last.IsSuccess, ended - begun);
            }

            begun = ended;
            _index = entry.Index;
            _term = entry.Term;
            _terms = _terms.After(entry);
            _replicated.Sums.Note(_index, _applier.Store.WrittenSum, _applier.StateDigest);
            _bytesSinceCheckpoint += entry.Data.Length;
            if (feed is not null)
            {
                var hasChanged = revision != _applier.Store.Revision || !ReferenceEquals(alarms, _applier.Alarms);
                BackupPositions.Feed(feed, _applier, entry, committedBy, hasChanged, entry.Index >= appended?.Index ? sinceAppend : null);
            }
        }

        return null;
    }

    // A replay passes no admission, so a compaction must free the index faster than the following entries fill it.
    private void PublishPart()
    {
        var store = _applier.Store;
        var goal = store.CompactedChanges + (4L * store.ChangedKeys);
        Announce(_applier.Publish(_index, _term));

        // If the watch hub waited for the end of this turn, its mailbox would keep the index of every part.
        InlineExecutor.ReleaseWaitingWork();
        try
        {
            while (store.IsCompacting && store.CompactedChanges < goal)
            {
                CompactSlice(store);
                Announce(_applier.Publish(_index, _term));
            }

            EndCompaction();
        }
        catch (SegmentCorruptedException)
        {
            // The scheduled maintenance meets the same record, and has it repaired.
        }
    }

    private void Announce(AppliedBatch batch, bool skipsEntries = false)
    {
        Invariant.Check(_replicated.Auth == _applier.Auth, $"view {batch.Index} would precede its users and roles");
        _views.Current = batch.View;
        var wereMembers = _replicated.Members;
        _replicated.Members = _applier.Members;
        _replicated.Alarms = _applier.Alarms;
        _replicated.Versions = _applier.Versions;
        _replicated.Leases = _applier.Leases.Use;
        var v2 = _replicated.V2.State;
        _replicated.V2.State = _applier.V2.State;
        _replicated.AppliedIndex = batch.Index;
        if (!batch.LeaseChanges.IsEmpty)
        {
            _listeners.Lease.Tell(new LeasesChanged(batch.LeaseChanges, batch.Index));
        }

        if (!ReferenceEquals(v2, _applier.V2.State))
        {
            // Sent before the results, so that a client that watches from its write's index finds it in the hub's history.
            _listeners.V2Watch.Tell(new V2Applied(_applier.V2.State, batch.V2Notices));
        }

        _listeners.Requests.Tell(new BatchApplied(batch.Index, batch.Outcomes) { AppliedTerm = _term, SkipsEntries = skipsEntries });
        if (!ReferenceEquals(wereMembers, _applier.Members))
        {
            Context.Parent.Tell(new MembersChanged(_applier.Members));
        }

        if (!batch.Changes.IsEmpty)
        {
            AnnounceChanges(batch);
        }

        if (_applier.Store.IsCompacting)
        {
            ScheduleMaintenance();
        }
    }

    private void AnnounceAuthSince(AuthState before)
    {
        if (!ReferenceEquals(before, _applier.Auth))
        {
            _listeners.Watch.Tell(AuthChanged.Instance);
        }
    }

    private void AnnounceChanges(AppliedBatch batch)
    {
        foreach (var change in batch.Changes)
        {
            _replicated.Counters.CountPutBytes(change.IsTombstone ? 0 : change.Record.Length);
        }

        if (_watchBacklog.TryAdd(new EventsApplied(batch.View, batch.Changes)) is { } applied)
        {
            _listeners.Watch.Tell(applied);
        }
    }

    private void Release()
    {
        DropEntriesThatAwaitCheckpoint();

        // Raft sends no entries during an install, but those that wait for a repair still need the index.
        if (_waiting.Count == 0)
        {
            _log.Info("freeing the key index to load a checkpoint; this member serves no reads until it is loaded");
            _applier.Store.ReleaseIndex();
            _views.Current = _applier.Store.View;
        }

        Sender.Tell(new IndexReleased());
    }

    private void Replace(ReplaceState replace)
    {
        DropEntriesThatAwaitCheckpoint();
        _applier.Store.Abandon(replace.Manifest.Store);
        var auth = _applier.Auth;
        _applier = replace.Applier;
        _index = replace.Manifest.Index;
        _policy = _policy with { Index = _index };
        _term = replace.Manifest.Term;
        _terms = replace.Manifest.Terms ?? TermHistory.From(_index, _term);
        _bytesSinceCheckpoint = _bytesInProgress = 0;
        _durableMark = _markInProgress = MarkOf(replace.Manifest.Store);
        _settings.Space.IsCheckpointOverdue = false;
        PublishBacklog();
        _replicated.V2.Counters = _applier.V2.Counters;
        _replicated.Sums.Begin(_index, _applier.Store.WrittenSum, _applier.StateDigest);
        _settings.BackupFeed?.Begin(BackupPositions.Of(_applier, _index, _term), _terms);
        _replicated.PublishAuth(_applier.Auth);
        Announce(_applier.Publish(_index, _term), skipsEntries: true);
        _listeners.Checkpoint.Tell(new CheckpointReplaced(replace.Manifest));
        _listeners.V2Watch.Tell(new V2Replaced(_applier.V2.State));
        _listeners.Watch.Tell(new StoreReplaced(_views.Current));
        AnnounceAuthSince(auth);
        _listeners.Lease.Tell(new LeasesRestored([.. _applier.Leases.Records], _index));
        Sender.Tell(new StateReplaced(replace.Manifest));
        EndCompaction();
        EndRewriting();
    }

    private void Capture(Pending<CapturedState> reply) =>
        reply.TryComplete(new(_views.Current, _applier.CaptureState(), _applier.Configuration) { Terms = _terms });

    private sealed class ApplyWaiting : INodeMessage
    {
        public static readonly ApplyWaiting Instance = new();
    }
}
