using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Raft.Health;

namespace ActorEtcd.Raft.Serving;

/// <summary>Collects the <see cref="MemberCondition"/> of one launch. Any thread reads or awaits its verdicts.</summary>
internal sealed class ServingTracker
{
    private readonly Lock _gate = new();
    private readonly Pending<bool> _mayPublish = new();

    /// <summary>Each stream waits here. With one shared task, each that leaves would search all others.</summary>
    private readonly HashSet<TaskCompletionSource> _waiters = [];
    private Pending<bool>? _serves;

    /// <summary>Replaced under the gate and read without it, so a verdict never mixes two moments.</summary>
    private volatile Known _known = new();

    // Owned by the Raft actor, so that a turn that changes nothing takes no lock.
    private (bool IsReplayed, bool HasLostData) _observed;
    private MemberCondition _signalled;

    public ServingState State => _known.State;

    /// <summary>Independent of <see cref="State"/>: a member with an outage still serves what needs no quorum. A change wakes the waiters.</summary>
    public Outage Outage => _known.Outage;

    /// <summary>Whether the member has served at any time in this launch.</summary>
    public bool HasServed => _known.HasServed;

    /// <summary>Whether the node is stopping or has stopped.</summary>
    public bool IsClosed => _known.IsClosed;

    public ServingFacts Facts => _known.Facts;

    /// <summary>Whether the applied member list has this member's name. Set before the Raft actor starts.</summary>
    public Func<bool> IsNameApplied { get; set; } = static () => false;

    /// <summary>Set before the Raft actor starts.</summary>
    public DiskSpace Space { get; set; } = new();

    /// <summary>Whether this is the only voter that counts, so that its clients have nowhere else to go.</summary>
    public bool IsAlone => _known.IsAlone;

    /// <summary>False if this member is alone, or knows that too many voters are down for any member to serve.</summary>
    public bool MayOthersServe => _known.MayOthersServe;

    /// <summary>
    /// Whether clients should give up their connections. A suspicion after a pause of this member is not enough: its
    /// peers are only slow to resend, and a client that dials again may bring back a session that had moved away.
    /// </summary>
    public bool IsWorthLeaving => _known is { MayOthersServe: true } known
        && known.ConditionWith(Space).VerdictOn(RequestClass.Growth) is var verdict
        && (verdict.Refuses || (!verdict.Serves && !known.WasPaused));

    private MemberCondition Condition => _known.ConditionWith(Space);

    /// <summary>By default, the verdict on readiness. It takes no lock, because every request reads it.</summary>
    public ServingVerdict Verdict(RequestClass request = RequestClass.Growth) => Condition.VerdictOn(request);

    /// <summary>Called by the Raft actor after each turn.</summary>
    public void Observe(RaftState s)
    {
        var (isAlone, isQuorumDown) = (s.EffectiveVoters.IsSoleVoter(s.Id), s.Leader.IsNone && IsQuorumDown(s));
        if (_known is var known && (known.IsAlone, known.IsQuorumDown) != (isAlone, isQuorumDown))
        {
            lock (_gate)
            {
                _known = _known with { IsAlone = isAlone, IsQuorumDown = isQuorumDown };
            }
        }

        var observed = (IsReplayed: _observed.IsReplayed || ServingFacts.HasReplayed(s), HasLostData: ServingFacts.IsDataLost(s));
        if (observed == _observed)
        {
            return;
        }

        // A published name shows that the first catch-up is complete. But the leader may by now have filled an empty
        // log up to the name of an earlier launch. If that counted, a wiped member would serve that old state.
        var wasPublished = observed.IsReplayed && !_observed.IsReplayed && !s.StartedEmpty && IsNameApplied();
        _observed = observed;
        lock (_gate)
        {
            Set(Facts with { IsReplayed = observed.IsReplayed, HasLostData = observed.HasLostData, WasPublished = Facts.WasPublished || wasPublished });
        }
    }

    /// <summary>Called by the Raft actor after each turn, so that waiters also learn of the disk's changes.</summary>
    /// <param name="wasPaused">See <see cref="OutageMonitor.PausedFor"/>.</param>
    public void SetOutage(Outage outage, Outage suspected = Outage.None, bool wasPaused = false)
    {
        if (_known is var known && (known.Outage, known.Suspected, known.WasPaused) != (outage, suspected, wasPaused))
        {
            lock (_gate)
            {
                _known = _known with { Outage = outage, Suspected = suspected, WasPaused = wasPaused };
            }
        }

        if (Condition is var condition && condition != _signalled)
        {
            _signalled = condition;
            lock (_gate)
            {
                Signal();
            }
        }
    }

    /// <summary>Completes when the member has first replayed its log and lacks no data. Await it only once.</summary>
    public ValueTask<bool> WaitToPublishAsync() => _mayPublish.Completion;

    /// <summary>For one waiter at a time. Unlike <see cref="WaitAsync"/>, the simulator can follow it.</summary>
    public ValueTask<bool> WaitToServeAsync()
    {
        lock (_gate)
        {
            return State == ServingState.Serving ? new(true) : (_serves = new()).Completion;
        }
    }

    /// <summary>The entry with which this launch published the member's name is applied.</summary>
    public void Published()
    {
        lock (_gate)
        {
            Set(Facts with { IsPublished = true });
        }
    }

    /// <summary>No leader will respond to this member again, although it has just heard from one.</summary>
    public void Removed()
    {
        lock (_gate)
        {
            _known = _known with { IsRemoved = true };
        }
    }

    /// <summary>The node is stopping, so a member that does not serve never will.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _known = _known with { IsClosed = true };
            Signal();
        }
    }

    /// <exception cref="EtcdException">The node is stopping and does not serve.</exception>
    public async Task WaitAsync(Func<ServingState, bool> isWanted, CancellationToken cancellationToken)
    {
        if (!await TryWaitAsync(isWanted, cancellationToken).ConfigureAwait(false))
        {
            throw new OperationCanceledException(cancellationToken);
        }
    }

    /// <returns>False if the wait was cancelled.</returns>
    /// <exception cref="EtcdException">The node is stopping and does not serve.</exception>
    public async Task<bool> TryWaitAsync(Func<ServingState, bool> isWanted, CancellationToken cancellationToken)
    {
        while (NextChange(isWanted) is { } changed)
        {
            using (cancellationToken.UnsafeRegister(_ => Release(changed), null))
            {
                await changed.Task.ConfigureAwait(false);
            }

            if (cancellationToken.IsCancellationRequested)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The verdict once it is to serve or will not soon change, or at the timeout.</summary>
    /// <exception cref="EtcdException">The node is stopping and does not serve.</exception>
    public async Task<ServingVerdict> SettleAsync(
        RequestClass request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        await TryWaitAsync(IsSettled, limit.Token).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return Verdict(request);

        bool IsSettled(ServingState state)
            => Verdict(request) is { Serves: true } or { Reason: Outage.FullDisk or Outage.Removed };
    }

    private static bool IsQuorumDown(RaftState s) => !s.EffectiveVoters.IsQuorum(id => !s.Health.Links.IsDown(id));

    private TaskCompletionSource? NextChange(Func<ServingState, bool> isWanted)
    {
        lock (_gate)
        {
            if (isWanted(State))
            {
                return null;
            }

            if (IsClosed && State != ServingState.Serving)
            {
                throw new EtcdException(EtcdError.Stopped);
            }

            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Add(changed);
            return changed;
        }
    }

    private void Release(TaskCompletionSource waiter)
    {
        lock (_gate)
        {
            _waiters.Remove(waiter);
            waiter.TrySetResult();
        }
    }

    private void Set(ServingFacts facts)
    {
        var before = State;
        _known = _known with { Facts = facts, HasServed = HasServed || facts.State == ServingState.Serving };
        if (State != before)
        {
            Signal();
        }

        if (State is ServingState.CatchingUp or ServingState.Serving)
        {
            _mayPublish.TryComplete(true);
        }

        if (State == ServingState.Serving)
        {
            _serves?.TryComplete(true);
        }
    }

    private void Signal()
    {
        foreach (var waiter in _waiters)
        {
            waiter.TrySetResult();
        }

        _waiters.Clear();
    }

    private sealed record Known
    {
        public ServingFacts Facts { get; init; }

        public bool HasServed { get; init; }

        public Outage Outage { get; init; }

        public Outage Suspected { get; init; }

        public bool WasPaused { get; init; }

        public bool IsAlone { get; init; }

        public bool IsQuorumDown { get; init; }

        public bool IsRemoved { get; init; }

        public bool IsClosed { get; init; }

        public ServingState State => Facts.State;

        public bool MayOthersServe => !IsAlone && !IsQuorumDown;

        public MemberCondition ConditionWith(DiskSpace space)
        {
            var isDiskFull = space.IsFull && !space.IsQuorumFull && !IsAlone;
            var suspected = IsRemoved ? Outage.Removed : Suspected;
            return new(State, Outage, suspected, isDiskFull, isDiskFull && space.IsLogFull);
        }
    }
}
