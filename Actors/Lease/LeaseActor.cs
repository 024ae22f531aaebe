using System.Collections.Immutable;
using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using Akka.Actor;

namespace ActorEtcd.Lease;

/// <summary>
/// Tracks lease expiry. The leader renews leases in memory and proposes revokes for expired ones; followers forward requests to it.
/// <code>
/// LeasesChanged, LeasesRestored   recorded; the leader starts, stops or adjusts the lease timers
/// LeadershipChanged               a new leader starts a read barrier
/// BarrierReached                  all earlier terms are applied, so the timers start
/// RenewLease, QueryLease          served, forwarded, or queued until a leader is known
/// AskLeader                       served by the leader, otherwise LeaderIsElsewhere
/// CaughtUp                        a quorum confirmed this leader after the request arrived, and earlier grants are applied
/// CheckpointsApplied              acknowledges renewals that waited for their checkpoint to be cleared
/// LeaderReplied                  completes the client's request
/// LeaderIsElsewhere               queues the request for a retry
/// Tick                            expiries, retries, timeouts, checkpoints
/// </code>
/// The leader reports a lease as missing only after a read barrier, because it may have been granted through a member that applies
/// faster. Invariant: a revoke for expiry carries the proposer's term and has no effect in another term. Invariant: no leader expires a
/// lease within its TTL of the sending of an acknowledged renewal. A leader acknowledges for a quarter election timeout after it
/// started a read barrier that succeeded. Its successor is elected after that start, and adds a whole election timeout to every lease.
/// This does not depend on when a deposed leader notices.
/// </summary>
internal sealed partial class LeaseActor : UntypedActor, IWithTimers
{
    private readonly LeaseSettings _settings;
    private readonly IActorRef _requests;
    private readonly Proposer _proposer;
    private readonly Func<MemberId, IActorRef> _leaseOf;
    private readonly Func<long> _raftTerm;
    private readonly Dictionary<LeaseId, LeaseRecord> _records = [];
    private readonly LeaseClock _clock = new();
    private readonly Dictionary<long, ForwardedLeaseCall> _forwarded = [];
    private readonly HashSet<LeaseCall> _awaitingBarrier = [];
    private readonly List<LeaseCall> _held = [];
    private readonly List<LeaseId> _expired = [];
    private readonly HashSet<LeaseId> _revoking = [];
    private MemberId _leader;
    private long _term;
    private bool _isPrimary;
    private bool _moreExpired;
    private bool _tickScheduled;
    private IActorRef? _leaderLease;
    private ReadBarrier? _barrier;
    private long _correlation;
    private TimeSpan _confirmedUntil;

    public LeaseActor(LeaseSettings settings, IActorRef requests, RequestIds requestIds, Func<MemberId, IActorRef> leaseOf, Func<long> raftTerm)
    {
        _settings = settings;
        _requests = requests;
        _proposer = new Proposer(requests, requestIds);
        _leaseOf = leaseOf;
        _raftTerm = raftTerm;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private bool IsLeader => _leader == _settings.Member;

    private bool HasTimedWork => (IsLeader && (!_isPrimary || _records.Count > 0))
        || _held.Count + _forwarded.Count + _awaitingBarrier.Count + _clearing.Count + _checkpointsInFlight.Count > 0;

    public static Props Props(LeaseSettings settings, IActorRef requests, RequestIds requestIds, Func<MemberId, IActorRef> leaseOf, Func<long> raftTerm)
        => Akka.Actor.Props.Create(() => new LeaseActor(settings, requests, requestIds, leaseOf, raftTerm));

    protected override void PostStop()
    {
        foreach (var call in _held.Concat(_awaitingBarrier).Concat(_forwarded.Values.Select(static forwarded => forwarded.Call)))
        {
            call.Reply.TryFail(EtcdError.Stopped);
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LeasesChanged changed: Fold(changed.Changes, changed.Index); break;
            case LeasesRestored restored: Restore(restored.Leases, restored.Index); break;
            case LeadershipChanged changed: Follow(changed); break;
            case BarrierReached reached: Promote(reached.Term); break;
            case RenewLease renew: Ask(NewCall(renew.Id, isRenewal: true, renew.Reply)); break;
            case QueryLease query: Ask(NewCall(query.Id, isRenewal: false, query.Reply)); break;
            case AskLeader ask: ServePeer(ask); break;
            case CaughtUp caughtUp: Confirm(caughtUp); break;
            case CheckpointsApplied applied: ResumeRenewals(applied); break;
            case LeaderReplied replied: PassOn(replied); break;
            case LeaderIsElsewhere elsewhere: Hold(elsewhere.Correlation); break;
            case Tick: DoTick(); break;
            default: Unhandled(message); break;
        }

        StopLeaseTimeWhileClearing();

        // Followers and leaders without leases are not woken unless a request waits.
        if (!_tickScheduled && HasTimedWork)
        {
            _tickScheduled = true;
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, LeaseSettings.TickInterval);
        }
    }

    private void Fold(ImmutableArray<LeaseChange> changes, long index)
    {
        _knownIndex = index;
        foreach (var change in changes)
        {
            switch (change)
            {
                case LeaseChange.Granted granted:
                    _records[granted.Id] = granted.Record;
                    _settings.Observer.Granted(granted.Record.TtlSeconds);
                    if (_isPrimary)
                    {
                        _clock.Start(granted.Record, LeaseTime, TimeSpan.Zero);
                    }

                    break;
                case LeaseChange.Removed removed:
                    CountRemoved(removed.Id);
                    _records.Remove(removed.Id);
                    _clock.Remove(removed.Id);
                    _revoking.Remove(removed.Id);
                    break;
                case LeaseChange.Checkpointed checkpointed:
                    if (_records.TryGetValue(checkpointed.Id, out var record))
                    {
                        NoteCheckpoint(record, checkpointed.RemainingTtlSeconds);
                    }

                    break;
                default:
                    throw new InvalidOperationException($"unknown lease change {change.GetType()}");
            }
        }

        if (_moreExpired && _revoking.Count <= LeaseSettings.RevokesInFlightMax / 2)
        {
            RevokeExpired(atLeast: 0);
        }
    }

    private void CountRemoved(LeaseId id)
    {
        _settings.Observer.Revoked();
        if (_clock.Knows(id) && _clock.Query(id, LeaseTime) == LeaseTtl.NotFound)
        {
            _settings.Observer.Expired();
        }
    }

    private void Restore(ImmutableArray<LeaseRecord> leases, long index)
    {
        _knownIndex = index;
        _records.Clear();
        foreach (var record in leases)
        {
            _records[record.Id] = record;
        }

        if (_isPrimary)
        {
            StartClocks();
        }
    }

    private void Follow(LeadershipChanged changed)
    {
        // If a repeated notification for the same leader and term restarted the lease timers, each one would prolong
        // the leases of dead holders.
        if (changed.Leader == _leader && changed.Term == _term)
        {
            return;
        }

        _leader = changed.Leader;
        _term = changed.Term;
        _isPrimary = false;
        _barrier = null;
        _moreExpired = false;
        _revoking.Clear();
        _confirmedUntil = TimeSpan.Zero;
        _clock.Clear();
        _leaderLease = null;
        if (IsLeader)
        {
            AwaitBarrier();
        }
        else if (!_leader.IsNone)
        {
            _leaderLease = _leaseOf(_leader);
        }

        // The previous leader may never respond, so forwarded requests are sent again.
        _held.AddRange(_forwarded.Values.Select(static forwarded => forwarded.Call));
        _forwarded.Clear();
        AbandonCheckpoints();
        AskHeld();
    }

    private void AwaitBarrier()
    {
        _barrier = new ReadBarrier(Self, new BarrierReached(_term));
        _requests.Tell(new AwaitRead(_barrier));
    }

    private void Promote(long term)
    {
        if (!IsLeader || term != _term || _isPrimary)
        {
            return;
        }

        _isPrimary = true;
        _barrier = null;
        StartClocks();
        AskHeld();
    }

    private void StartClocks()
    {
        _clock.Clear();
        _revoking.Clear();
        foreach (var record in _records.Values)
        {
            _clock.Start(record, LeaseTime, _settings.ElectionTimeout);
        }
    }

    private LeaseCall NewCall(LeaseId id, bool isRenewal, Pending<LeaseTtl> reply)
        => new(id, isRenewal, reply, Now + _settings.RequestTimeout);

    private void Ask(LeaseCall call)
    {
        if (call.Reply.CancelIfAbandoned())
        {
            return;
        }

        if (_isPrimary)
        {
            Respond(call);
        }
        else if (_forwarded.Count + _held.Count >= LeaseSettings.WaitingMax)
        {
            call.Reply.TryFail(EtcdError.TooManyRequests);
        }
        else if (_leaderLease is not null)
        {
            var correlation = ++_correlation;
            _forwarded[correlation] = new ForwardedLeaseCall(call, Now + LeaseSettings.AskRetryInterval);
            _leaderLease.Tell(new AskLeader(correlation, call.Id, call.IsRenewal), Self);
        }
        else
        {
            _held.Add(call);
        }
    }

    private void AskHeld()
    {
        if (!_isPrimary && _leaderLease is null)
        {
            return;
        }

        var held = _held.ToArray();
        _held.Clear();
        foreach (var call in held)
        {
            Ask(call);
        }
    }

    private void Respond(LeaseCall call)
    {
        if (_clock.Knows(call.Id) && Now < _confirmedUntil)
        {
            Complete(call);
        }
        else if (Defer(call))
        {
            if (call.IsRenewal)
            {
                // Otherwise a renewal that arrived in time could lose its lease while it waits for a slow quorum.
                _clock.Renew(call.Id, LeaseTime, out _);
            }

            _requests.Tell(new AwaitRead(new ReadBarrier(Self, new CaughtUp(call, _term, Now))));
        }
    }

    private bool Defer(LeaseCall call)
    {
        if (_awaitingBarrier.Count >= LeaseSettings.WaitingMax)
        {
            call.Reply.TryFail(EtcdError.TooManyRequests);
            return false;
        }

        return _awaitingBarrier.Add(call);
    }

    private void Confirm(CaughtUp caughtUp)
    {
        // A barrier also succeeds through a new leader, and its result can arrive before LeadershipChanged. Without the
        // check of Raft's term, a deposed leader would take that for its own confirmation, and acknowledge renewals
        // that the real leader never sees.
        if (caughtUp.Term == _term && _raftTerm() <= _term)
        {
            // Until then, renewals need no further confirmation. If that time outlasted the silence that starts an
            // election, a deposed leader could go on acknowledging renewals of a lease that its successor lets expire.
            _confirmedUntil = caughtUp.SentAt + (_settings.ElectionTimeout / 4);
            Resume(caughtUp.Call);
        }
        else if (_awaitingBarrier.Remove(caughtUp.Call))
        {
            Redirect(caughtUp.Call);
        }
    }

    private void Resume(LeaseCall call)
    {
        if (!_awaitingBarrier.Remove(call))
        {
            return;
        }

        if (_isPrimary)
        {
            Complete(call);
        }
        else
        {
            Redirect(call);
        }
    }

    private void Redirect(LeaseCall call)
    {
        if (call.Reply is PeerReply peer)
        {
            peer.Deny();
        }
        else
        {
            Ask(call);
        }
    }

    private void Complete(LeaseCall call)
    {
        var isConfirmedLeader = IsLeader && _isPrimary && _confirmedUntil != TimeSpan.Zero;
        Invariant.Check(isConfirmedLeader, $"lease {call.Id} would be served without a quorum in term {_term}");
        var hasCheckpoint = false;
        var ttl = call.IsRenewal
            ? _clock.Renew(call.Id, LeaseTime, out hasCheckpoint)
            : _clock.Query(call.Id, LeaseTime);
        if (hasCheckpoint)
        {
            ClearCheckpoint(call);
            return;
        }

        if (call.IsRenewal && ttl != LeaseTtl.NotFound)
        {
            _settings.Observer.Renewed();
        }

        call.Reply.TryComplete(ttl);
    }

    private void ServePeer(AskLeader ask)
    {
        var reply = new PeerReply(Sender, Self, ask.Correlation);
        if (_isPrimary)
        {
            Respond(NewCall(ask.Id, ask.Renew, reply));
        }
        else
        {
            reply.Deny();
        }
    }

    private void PassOn(LeaderReplied replied)
    {
        if (_forwarded.Remove(replied.Correlation, out var forwarded))
        {
            forwarded.Call.Reply.TryComplete(replied.Ttl);
        }
    }

    private void Hold(long correlation)
    {
        if (_forwarded.Remove(correlation, out var forwarded))
        {
            _held.Add(forwarded.Call);
        }
    }

    private void DoTick()
    {
        _tickScheduled = false;
        var now = Now;
        FailOverdue(now);
        AskHeld();
        AskAgain(now);
        if (!_isPrimary)
        {
            // No lease expires until the timers start, so a barrier that failed, for example under overload, is retried.
            if (_barrier is { IsCompleted: true })
            {
                AwaitBarrier();
            }

            return;
        }

        RevokeExpired(LeaseSettings.RevokesPerTickMin);
        RetryCheckpoints();
    }

    private void RevokeExpired(int atLeast)
    {
        // A revoke with a fence term of 0 takes effect in any term. It could reach the next leader after that one has
        // renewed the lease, and so take a lock from a live holder.
        Invariant.Check(IsLeader && _isPrimary && _term > 0, $"leases would expire without leading term {_term}");
        var capacity = Math.Max(atLeast, LeaseSettings.RevokesInFlightMax - _revoking.Count);
        _clock.TakeExpired(LeaseTime, capacity, LeaseSettings.RevokeRetryInterval, _expired);
        _moreExpired = _expired.Count == capacity;
        foreach (var id in _expired)
        {
            _revoking.Add(id);
            _proposer.Propose(new LeaseRevokeRequest(id, FenceTerm: _term));
        }

        _expired.Clear();
    }

    private void FailOverdue(TimeSpan now)
    {
        foreach (var (correlation, forwarded) in _forwarded.Where(forwarded => forwarded.Value.Call.Deadline <= now).ToArray())
        {
            _forwarded.Remove(correlation);
            forwarded.Call.Reply.TryFail(EtcdError.Timeout);
        }

        foreach (var call in _held.Concat(_awaitingBarrier).Where(waiting => waiting.Deadline <= now))
        {
            call.Reply.TryFail(EtcdError.Timeout);
        }

        _held.RemoveAll(static call => call.Reply.IsCompleted);
        _awaitingBarrier.RemoveWhere(static call => call.Reply.IsCompleted);
    }

    // Retrying is safe because renewals are idempotent.
    private void AskAgain(TimeSpan now)
    {
        if (_leaderLease is null)
        {
            return;
        }

        foreach (var (correlation, forwarded) in _forwarded)
        {
            if (forwarded.Call.Reply.CancelIfAbandoned())
            {
                _forwarded.Remove(correlation);
            }
            else if (forwarded.AskAgainAt <= now)
            {
                forwarded.AskAgainAt = now + LeaseSettings.AskRetryInterval;
                _leaderLease.Tell(new AskLeader(correlation, forwarded.Call.Id, forwarded.Call.IsRenewal), Self);
            }
        }
    }

    private sealed record CaughtUp(LeaseCall Call, long Term, TimeSpan SentAt) : INodeMessage;

    private sealed record BarrierReached(long Term) : INodeMessage;

    private sealed record Tick : INodeMessage
    {
        public static readonly Tick Instance = new();
    }
}
