using ActorEtcd.Dispatch;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Apply;

/// <content>Compaction and defragmentation, in slices between which requests are served.</content>
internal sealed partial class ApplyActor
{
    private readonly List<Pending<bool>> _awaitingCompaction = [];
    private readonly RepairRetryBudget _upkeepRetries = new();
    private readonly MaintenancePace _pace = new();
    private bool _upkeepScheduled;
    private bool _isRewriteOverdue;
    private TimeSpan? _compactingSince;

    // A defragmentation request moves through these lists in order. It waits for the rewrites, then for a checkpoint to start, then for
    // that checkpoint to finish and delete the obsolete files.
    private readonly List<Pending<bool>> _defragmenting = [];
    private readonly List<Pending<bool>> _awaitingCheckpoint = [];
    private readonly List<Pending<bool>> _checkpointing = [];

    private void OnMaintenanceDue()
    {
        RequestReserve(afterGrowthOf: 0);
        TakeCheckpointWhenDue();
        ScheduleMaintenance();
    }

    // Between slices the mailbox gets its turn, so that compaction never delays requests by more than one slice.
    private void ScheduleMaintenance()
    {
        if (!_upkeepScheduled)
        {
            _upkeepScheduled = true;
            Self.Tell(Maintenance.Instance);
        }
    }

    private void ScheduleNextSlice()
    {
        var isAwaited = _awaitingCompaction.Count + _defragmenting.Count > 0 || _settings.Space.IsFull;
        if (_pace.IsPauseDue && !isAwaited)
        {
            Timers.StartSingleTimer(Maintenance.Instance, Maintenance.Instance, MaintenancePace.Pause);
        }
        else
        {
            Self.Tell(Maintenance.Instance);
        }
    }

    private void DoMaintenance()
    {
        _upkeepScheduled = false;
        var (wasCompacting, applying) = (_applier.Store.IsCompacting, _pace.Applying);
        RunSlice();
        DecidePurge();
        if (_applier.Store.IsCompacting)
        {
            return;
        }

        // Rewrites wait for a compaction. If every batch brings one, their only chance is right after it.
        if (wasCompacting && _isRewriteOverdue)
        {
            _pace.Applied(applying);
            RunSlice();
        }

        _isRewriteOverdue = wasCompacting;
    }

    private void RunSlice()
    {
        // Without the index, a rewrite would take every record for garbage.
        if (!HasIndex)
        {
            return;
        }

        var store = _applier.Store;
        var wasCompacting = store.IsCompacting;
        ReclaimWhenFull();
        if (!wasCompacting && !store.IsRewriting && !_policy.HasFailed && IsRewriteBudgetSpent)
        {
            TakeCheckpoint();
            return;
        }

        // One turn of the mailbox can run dozens of slices that read from disk. The request batcher, which each of them
        // schedules, would wait for all, and every request with it.
        InlineExecutor.ReleaseWaitingWork();
        try
        {
            var isMore = wasCompacting ? CompactSlice(store) : MoveSlice(store);
            if (!wasCompacting && !isMore)
            {
                EndRewriting();
                return;
            }
        }
        catch (SegmentCorruptedException corruption) when (_upkeepRetries.TryRetry())
        {
            // The retry resumes at the same place. If each batch caused one, they would not outlast the repair.
            if (!_upkeepScheduled)
            {
                _upkeepScheduled = true;
                Timers.StartSingleTimer(Maintenance.Instance, Maintenance.Instance, RepairRetryBudget.Interval);
            }

            Context.System.EventStream.Publish(new VerifySegment(corruption.SegmentId));
            DecidePurge(isBlocked: true);
            return;
        }

        _upkeepRetries.Pass();

        // The last slice of a compaction may leave segments that are worth merging. On a full disk, the next slice is already scheduled.
        if (!_upkeepScheduled)
        {
            _upkeepScheduled = true;
            ScheduleNextSlice();
        }

        Announce(_applier.Publish(_index, _term));
        EndCompaction();
    }

    private bool CompactSlice(MvccStore store)
    {
        var clock = Context.System.Scheduler;
        var start = clock.HighResMonotonicClock;
        var before = store.CompactedChanges;
        _compactingSince ??= start;
        _pace.RunSlice(() => clock.HighResMonotonicClock, store.CompactSlice);
        var isMore = store.IsCompacting;
        var end = clock.HighResMonotonicClock;
        _settings.Compaction.IndexSlice(end - start, store.CompactedChanges - before);
        if (!isMore)
        {
            _settings.Compaction.Ended(end - _compactingSince.Value, clock.Now);
            _compactingSince = null;
        }

        return isMore;
    }

    private bool MoveSlice(MvccStore store)
    {
        var clock = Context.System.Scheduler;
        var start = clock.HighResMonotonicClock;
        var isMore = false;
        store.IsBeingCopied = _settings.IsSendingCheckpoint();

        // A slice ends with its rewrite, because the next may have to wait for a checkpoint.
        _pace.RunSlice(() => clock.HighResMonotonicClock, items => (isMore = store.RewriteSlice(items, UncopyableUpTo)) && store.IsRewriting);
        if (isMore)
        {
            _settings.Compaction.MoveSlice(clock.HighResMonotonicClock - start);
        }

        return isMore;
    }

    private void Await(Pending<bool> done)
    {
        _awaitingCompaction.Add(done);
        EndCompaction();
    }

    private void EndCompaction()
    {
        if (_awaitingCompaction.Count == 0 || _applier.Store.IsCompacting || !HasIndex)
        {
            return;
        }

        foreach (var waiting in _awaitingCompaction)
        {
            waiting.TryComplete(true);
        }

        _awaitingCompaction.Clear();
    }

    private void Begin(Defragment defragment)
    {
        _applier.Store.BeginDefragment();
        _defragmenting.Add(defragment.Done);
        ScheduleMaintenance();
    }

    private void EndRewriting()
    {
        if (_defragmenting.Count == 0 || (_applier.Store.IsDefragmenting && !_policy.HasFailed))
        {
            return;
        }

        _awaitingCheckpoint.AddRange(_defragmenting);
        _defragmenting.Clear();
        TakeCheckpoint();
    }

    private void CountOnCheckpoint()
    {
        _checkpointing.AddRange(_awaitingCheckpoint);
        _awaitingCheckpoint.Clear();
    }

    private void EndDefragment()
    {
        foreach (var waiting in _checkpointing)
        {
            if (_policy.HasFailed && _settings.Space.IsFull)
            {
                waiting.TryFail(EtcdError.NoSpace);
            }
            else if (!_policy.HasFailed && _applier.Store.IsDefragmenting)
            {
                // This checkpoint has made space for the remaining rewrites.
                _defragmenting.Add(waiting);
            }
            else
            {
                waiting.TryComplete(true);
            }
        }

        _checkpointing.Clear();
        ScheduleMaintenance();
        if (_awaitingCheckpoint.Count > 0)
        {
            TakeCheckpoint();
        }
    }

    private sealed record Maintenance : INodeMessage
    {
        public static readonly Maintenance Instance = new();
    }

    // Separate from Maintenance, which is in the mailbox at most once, so that the timer cannot start a second chain of slices.
    private sealed record MaintenanceDue : INodeMessage
    {
        public static readonly MaintenanceDue Instance = new();
    }
}
