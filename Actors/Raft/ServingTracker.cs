namespace ActorEtcd.Raft;

/// <summary>Collects the <see cref="ServingFacts"/> of one run, and lets any thread read or await their result.</summary>
internal sealed class ServingTracker
{
    private readonly Lock _gate = new();
    private ServingFacts _facts;
    private TaskCompletionSource _changed = NewSignal();
    private bool _isClosed;
    private volatile ServingState _state;
    private volatile bool _hasServed;
    private volatile Outage _outage;

    // Owned by the Raft actor, so that a turn that changes nothing takes no lock.
    private (bool IsReplayed, bool HasLostData) _observed;

    public ServingState State => _state;

    /// <summary>Independent of <see cref="State"/>: a member with an outage still serves what needs no quorum. A change wakes the waiters.</summary>
    public Outage Outage => _outage;

    /// <summary>Whether the member has served at any time in this run.</summary>
    public bool HasServed => _hasServed;

    public ServingFacts Facts
    {
        get
        {
            lock (_gate)
            {
                return _facts;
            }
        }
    }

    /// <summary>Whether the applied member list has this member's name. Set before the Raft actor starts.</summary>
    public Func<bool> IsNameApplied { get; set; } = static () => false;

    /// <summary>Called by the Raft actor after each turn.</summary>
    public void Observe(RaftState s)
    {
        var observed = (IsReplayed: _observed.IsReplayed || ServingFacts.HasReplayed(s), HasLostData: ServingFacts.IsDataLost(s));
        if (observed == _observed)
        {
            return;
        }

        // By now the leader may have filled an empty log with the name of an earlier run.
        var wasPublished = observed.IsReplayed && !_observed.IsReplayed && !s.StartedEmpty && IsNameApplied();
        _observed = observed;
        lock (_gate)
        {
            Set(_facts with { IsReplayed = observed.IsReplayed, HasLostData = observed.HasLostData, WasPublished = _facts.WasPublished || wasPublished });
        }
    }

    public void SetOutage(Outage outage)
    {
        lock (_gate)
        {
            _outage = outage;
            Signal();
        }
    }

    /// <summary>The entry with which this run published the member's name is applied.</summary>
    public void Published()
    {
        lock (_gate)
        {
            Set(_facts with { IsPublished = true });
        }
    }

    /// <summary>The node is stopping, so a member that does not serve never will.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Signal();
        }
    }

    /// <exception cref="EtcdException">The node is stopping and does not serve.</exception>
    public async Task WaitAsync(Func<ServingState, bool> isWanted, CancellationToken cancellationToken)
    {
        while (NextChange(isWanted) is { } changed)
        {
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private Task? NextChange(Func<ServingState, bool> isWanted)
    {
        lock (_gate)
        {
            return isWanted(_state) ? null
                : _isClosed && _state != ServingState.Serving ? throw new EtcdException(EtcdError.Stopped)
                : _changed.Task;
        }
    }

    private void Set(ServingFacts facts)
    {
        _facts = facts;
        if (facts.State != _state)
        {
            _hasServed = _hasServed || facts.State == ServingState.Serving;
            _state = facts.State;
            Signal();
        }
    }

    private void Signal()
    {
        _changed.SetResult();
        _changed = NewSignal();
    }
}
