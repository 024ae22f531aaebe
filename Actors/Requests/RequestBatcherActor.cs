using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using Akka.Actor;

namespace ActorEtcd.Requests;

/// <summary>
/// Batches concurrent requests into one proposal and one read round, and completes each request when its result is known.
/// <code>
/// Submit              joins the next proposal, or waits for its user's turn or for earlier commands
/// AwaitRead           joins the next read round; one round is in flight at a time
/// Flush               sent to itself, so a batch holds everything that was in the mailbox
/// BatchApplied        completes commands, and reads whose index is applied; proposes lost commands again
/// TermEnded           the term's commands are lost unless they are applied before an entry of a later term
/// ProposalsRefused    retried with backoff, or at once with a new leader
/// RetryOverloaded     proposes again what found no room; after half of its timeout, such a command fails
/// AwaitRetry          responds at the next RetryOverloaded
/// ReadIndexReady      the round's reads wait for the index, and the next round starts
/// ReadIndexRefused    the round's reads join the next round after a delay
/// LeadershipChanged   recorded, to choose the timeout error
/// UseRaft             starts sending; requests are queued until then
/// ReportDue           starts a read round, so that the token provider learns how far the cluster has committed
/// Sweep               fails requests that have timed out
/// </code>
/// Invariant: a command is not proposed, for the first time or again, once its caller has left or it has timed out.
/// </summary>
internal sealed partial class RequestBatcherActor : UntypedActor, IWithTimers
{
    /// <summary>The maximum backoff, as a multiple of the retry interval.</summary>
    private const int RetryBackoffMax = 8;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);

    private readonly RequestSettings _settings;
    private readonly RequestCounters _counters;
    private readonly PendingCommands _commands = new();
    private IActorRef? _raft;
    private readonly List<PendingCommands.Entry> _batch = [];
    private readonly List<PendingCommands.Entry> _reservedBatch = [];
    private readonly Queue<PendingCommands.Entry> _changes = new();
    private readonly List<ulong> _refused = [];
    private readonly Predicate<PendingCommands.Entry> _dropIfUnwanted;
    private bool _flushScheduled;
    private bool _sweepScheduled;
    private long _lastProposal;
    private long _appliedTerm;
    private TimeSpan _retryDelay;
    private MemberId _leader;
    private TimeSpan? _leaderLostAt;
    private TimeSpan _leaderElectedAt;

    public RequestBatcherActor(RequestSettings settings, RequestCounters counters, long appliedIndex, ICommitObserver? commits)
    {
        _commits = commits;
        _dropIfUnwanted = DropIfUnwanted;
        _isReportDue = commits is not null;
        _counters = counters;
        _settings = settings;
        _appliedIndex = appliedIndex;
        _retryDelay = settings.RetryInterval;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(RequestSettings settings, RequestCounters counters, long appliedIndex, ICommitObserver? commits = null)
        => Akka.Actor.Props.Create(() => new RequestBatcherActor(settings, counters, appliedIndex, commits));

    protected override void PostStop()
    {
        foreach (var waiting in _commands.All)
        {
            waiting.Command.TryFail(EtcdError.Stopped);
        }

        foreach (var (queued, _) in _burst)
        {
            queued.TryFail(EtcdError.Stopped);
        }

        _awaitingRetry.ForEach(static waiting => waiting.Retry.Fail(EtcdError.Stopped));
        StopReads();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Submit submit: Take(submit.Command); break;
            case AwaitRead awaitRead: Take(awaitRead.Read); break;
            case Flush: FlushBatch(); break;
            case BatchApplied applied: Complete(applied); break;
            case ReadIndexReady ready: EndRound(ready); break;
            case ReadIndexRefused refused: RetryRound(refused); break;
            case ProposalsRefused refused: Refused(refused); break;
            case TermEnded ended: EndTerm(ended); break;
            case LeadershipChanged changed: Remember(changed); break;
            case UseRaft use: Begin(use.Raft); break;
            case RetryRefused: Retry(); break;
            case AwaitRetry retry: Take(retry); break;
            case RetryOverloaded: RetryAwaitingRoom(); break;
            case ReportDue: AskForReport(); break;
            case Sweep: FailOverdue(); break;
            default: Unhandled(message); break;
        }

        AdvanceBurst();
        GiveTurns();
        _counters.HasReadBacklog = _waitingReads > _settings.PendingMax / 8;
    }

    private void Begin(IActorRef raft)
    {
        _raft = raft;
        FlushBatch();
    }

    private void Take(PendingCommand command)
    {
        if (HasRoomFor(command, reportsRefusal: false))
        {
            Admit(command);
        }
        else if (!TryQueue(command))
        {
            TakeOrRefuse(command);
        }
    }

    private void TakeOrRefuse(PendingCommand command)
    {
        if (HasRoomFor(command, reportsRefusal: true))
        {
            Admit(command);
            return;
        }

        _counters.Failed++;
        command.TryFail(EtcdError.TooManyRequests);
    }

    private void Admit(PendingCommand command)
    {
        if (command is TenantCommand tenant)
        {
            TakeInTurn(tenant);
            return;
        }

        Add(_commands.Add(command, Now, _settings.RequestTimeout));
        ScheduleSweep();
        ScheduleFlush();
    }

    private void Add(PendingCommands.Entry entry)
    {
        entry.Proposal = 0;
        if (entry.Command.IsChange)
        {
            _changes.Enqueue(entry);
        }
        else
        {
            (entry.Command.IsReserved ? _reservedBatch : _batch).Add(entry);
        }
    }

    private void ScheduleFlush()
    {
        if (!_flushScheduled)
        {
            _flushScheduled = true;
            Self.Tell(Flush.Instance);
        }
    }

    private void FlushBatch()
    {
        _flushScheduled = false;
        if (_raft is null)
        {
            return;
        }

        _reservedBatch.RemoveAll(_dropIfUnwanted);
        _batch.RemoveAll(_dropIfUnwanted);
        _counters.Pending = _commands.Count;
        Propose(_raft, _reservedBatch, isReserved: true);
        Propose(_raft, _batch, isReserved: false);
        while (_changes.TryDequeue(out var change))
        {
            if (!DropIfUnwanted(change))
            {
                change.Proposal = ++_lastProposal;
                _raft.Tell(new ProposeConfigurationChange(change.Command.Payload, change.Proposal));
            }
        }

        StartRound();
    }

    // A command in flight keeps its entry although its caller has left, so that cancelling does not get around the limits.
    private bool DropIfUnwanted(PendingCommands.Entry entry)
    {
        _counters.Failed += entry.Command.CancelIfAbandoned() ? 1 : 0;
        if (!entry.Command.IsCompleted)
        {
            return false;
        }

        _commands.TryRemove(entry.Command.RequestId, out _);
        return true;
    }

    private void Propose(IActorRef raft, List<PendingCommands.Entry> batch, bool isReserved)
    {
        if (batch.Count == 0)
        {
            return;
        }

        _lastProposal++;
        var payloads = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>(batch.Count);
        foreach (var entry in batch)
        {
            entry.Proposal = _lastProposal;
            payloads.Add(entry.Command.Payload);
        }

        batch.Clear();
        raft.Tell(new Propose(payloads.MoveToImmutable(), _lastProposal, isReserved));
    }

    private void Refused(ProposalsRefused refused)
    {
        foreach (var requestId in refused.Payloads.Select(CommandCodec.RequestIdOf))
        {
            if (refused.Reason == ProposalRefusal.Overloaded)
            {
                AwaitRoom(requestId);
            }
            else if (refused.Error != EtcdError.None)
            {
                Fail(requestId, refused.Error);
            }
            else if (_commands.Find(requestId) is { } entry)
            {
                entry.Proposal = 0;
                _refused.Add(requestId);
                HoldAndRetry();
            }
        }
    }

    private void EndTerm(TermEnded ended)
    {
        _commands.EndTerm(ended);
        RetryLost();
    }

    private void RetryLost()
    {
        while (_commands.NextLost(_appliedTerm) is { } lost)
        {
            Add(lost);
            ScheduleFlush();
        }
    }

    private void HoldAndRetry()
    {
        _readsHeld = true;
        if (!Timers.IsTimerActive(RetryRefused.Instance))
        {
            Timers.StartSingleTimer(RetryRefused.Instance, RetryRefused.Instance, _retryDelay);
            _retryDelay = _retryDelay < _settings.RetryInterval * RetryBackoffMax ? 2 * _retryDelay : _retryDelay;
        }
    }

    private void Retry()
    {
        _readsHeld = false;
        ProposeAgain(_refused);
    }

    private void ProposeAgain(List<ulong> requestIds)
    {
        foreach (var requestId in requestIds)
        {
            if (_commands.Find(requestId) is { } entry)
            {
                Add(entry);
            }
        }

        requestIds.Clear();
        FlushBatch();
    }

    private void Remember(LeadershipChanged changed)
    {
        if (changed.Leader != _leader)
        {
            // Failed elections report "no leader" again, so keep the time at which the leader was first lost.
            _leaderLostAt = _leader.IsNone ? _leaderLostAt : Now;
            _leaderElectedAt = Now;
            _leader = changed.Leader;
        }

        if (_leader.IsNone)
        {
            return;
        }

        _retryDelay = _settings.RetryInterval;
        if (Timers.IsTimerActive(RetryRefused.Instance))
        {
            Timers.Cancel(RetryRefused.Instance);
            Retry();
        }
    }

    private void Complete(BatchApplied applied)
    {
        foreach (var outcome in applied.Outcomes)
        {
            if (_commands.TryRemove(outcome.RequestId, out var waiting))
            {
                Report(applied.AppliedIndex, waiting.SubmittedAt);
                _counters.QuotaRefusals += outcome.Error == EtcdError.PrefixQuotaExceeded ? 1 : 0;
                _ = outcome.Result is { } result
                    ? waiting.Command.TryComplete(result)
                    : waiting.Command.TryFail(EtcdException.WithReason(outcome.Error, outcome.Reason));
            }
        }

        if (applied.SkipsEntries)
        {
            // The checkpoint may contain any command in flight, so a retry could apply it twice.
            foreach (var entry in _commands.All.Where(static entry => entry.Proposal != 0).ToArray())
            {
                Fail(entry.Command.RequestId, EtcdError.TimeoutDueToConnectionLost);
            }
        }

        _appliedTerm = applied.AppliedTerm;
        RetryLost();
        AdmitDeferred();
        _counters.Pending = _commands.Count;
        CompleteReadsUpTo(applied.AppliedIndex);
    }

    private void Fail(ulong requestId, EtcdError error)
    {
        if (_commands.TryRemove(requestId, out var entry))
        {
            _counters.Failed++;
            entry.Command.TryFail(error);
        }
    }

    // An idle member is not woken to look for timeouts.
    private void ScheduleSweep()
    {
        if (!_sweepScheduled && (_commands.Count > 0 || _waitingReads > 0))
        {
            _sweepScheduled = true;
            Timers.StartSingleTimer(Sweep.Instance, Sweep.Instance, SweepInterval);
        }
    }

    private void FailOverdue()
    {
        var now = Now;
        while (_commands.TakeOverdue(now) is { } entry)
        {
            _counters.Failed++;
            entry.Command.TryFail(TimeoutOf(entry.SubmittedAt));
        }

        AdmitDeferred();
        FailOverdueReads(now);
        _sweepScheduled = false;
        ScheduleSweep();
    }

    // etcd: parseProposeCtxErr in etcdserver/v3_server.go.
    private EtcdError TimeoutOf(TimeSpan submittedAt)
    {
        // A leader may have been dead for some time before it was missed.
        var lostFrom = _leaderLostAt - (2 * _settings.ElectionTimeout);
        return submittedAt > lostFrom && (_leader.IsNone || submittedAt < _leaderElectedAt)
            ? EtcdError.TimeoutDueToLeaderFail
            : EtcdError.Timeout;
    }

    private sealed record Flush : INodeMessage
    {
        public static readonly Flush Instance = new();
    }

    private sealed record RetryRefused : INodeMessage
    {
        public static readonly RetryRefused Instance = new();
    }

    private sealed record Sweep : INodeMessage
    {
        public static readonly Sweep Instance = new();
    }
}

/// <summary>Root to request batcher: the Raft actor has started.</summary>
internal sealed record UseRaft(IActorRef Raft) : INodeMessage;
