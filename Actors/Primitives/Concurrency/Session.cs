namespace ActorEtcd.Concurrency;

/// <summary>
/// A lease that is renewed in the background, and the deadline until which its owner may rely on it. Thread-safe.
/// </summary>
/// <remarks>
/// The cluster keeps a lease for its TTL from when it handles a renewal. The deadline counts from when that renewal was sent, less a
/// safety margin, so it always comes first. Every property compares the deadline with the clock: after a pause of the process, the
/// owner's code may run before any timer. This is not an actor because it must work without an actor system, and outlive one.
/// </remarks>
internal sealed class Session : IAsyncDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RevokeTimeoutAfterLoss = TimeSpan.FromSeconds(1);

    private readonly ILeaseStore _store;
    private readonly SessionOptions _options;
    private readonly Lock _gate = new();

    // Never disposed: owners keep the token, and the source has no timer.
    private readonly CancellationTokenSource _lost = new();
    private ITimer? _deadline;
    private Task _running = Task.CompletedTask;
    private volatile Func<CancellationToken, Task<bool>>? _condition;
    private SessionState _state;
    private long _renewalSentAt;
    private TimeSpan _validFor;
    private int _isDisposed;

    private Session(ILeaseStore store, SessionOptions options, LeaseId lease, long ttlSeconds, long sentAt)
    {
        _store = store;
        _options = options;
        _renewalSentAt = sentAt;
        Lease = lease;
        Ttl = _validFor = TimeSpan.FromSeconds(ttlSeconds);
    }

    public LeaseId Lease { get; }

    /// <summary>The TTL that the cluster granted, which may be longer than the one requested.</summary>
    public TimeSpan Ttl { get; }

    /// <summary>The store's revision when the lease was granted; 0 for a resumed lease.</summary>
    public long GrantRevision { get; private set; }

    /// <summary>The last step of <see cref="CloseAsync"/>.</summary>
    public Func<CancellationToken, Task>? AfterRevocation { get; set; }

    public TimeProvider Time => _options.Time;

    public SessionState State
    {
        get
        {
            var state = CheckDeadline();

            // Whoever sees the end also sees the token cancelled. That precedes its callbacks, so the wait is short.
            var spinner = default(SpinWait);
            while (state != SessionState.Active && !_lost.IsCancellationRequested)
            {
                spinner.SpinOnce();
            }

            return state;
        }
    }

    public bool IsActive => State == SessionState.Active;

    /// <summary>Cancelled when the session ends, for any reason. Callbacks run on another thread.</summary>
    public CancellationToken Lost
    {
        get
        {
            _ = State;
            return _lost.Token;
        }
    }

    /// <summary>The time until the session ends unless it is renewed.</summary>
    public TimeSpan UntilDeadline => UntilExpiry - (Ttl * _options.SafetyMargin);

    /// <summary>The time until the cluster may expire the lease.</summary>
    public TimeSpan UntilExpiry
    {
        get
        {
            lock (_gate)
            {
                return _validFor - SinceRenewal;
            }
        }
    }

    private TimeSpan SinceRenewal => Time.GetElapsedTime(Volatile.Read(ref _renewalSentAt));

    /// <summary>Grants a lease, with the TTL rounded up to whole seconds, and keeps it alive.</summary>
    public static async Task<Session> OpenAsync(ILeaseStore store, TimeSpan ttl, SessionOptions options, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var sentAt = options.Time.GetTimestamp();
            var granted = await store.GrantAsync((long)Math.Ceiling(ttl.TotalSeconds), cancellationToken).ConfigureAwait(false);

            // A grant that waited for a leader or a slow disk leaves too little time before the deadline.
            var session = options.Time.GetElapsedTime(sentAt).TotalSeconds < granted.TtlSeconds / 3.0
                ? new Session(store, options, granted.Id, granted.TtlSeconds, sentAt).Start()
                : await ResumeAsync(store, granted.Id, options, cancellationToken).ConfigureAwait(false);
            if (session is not null)
            {
                session.GrantRevision = granted.Revision;
                return session;
            }
        }
    }

    /// <summary>Renews an existing lease and keeps it alive.</summary>
    /// <returns>Null if the lease does not exist.</returns>
    public static async Task<Session?> ResumeAsync(ILeaseStore store, LeaseId lease, SessionOptions options, CancellationToken cancellationToken)
    {
        var sentAt = options.Time.GetTimestamp();
        var ttl = await store.RenewAsync(lease, RequestTimeout, cancellationToken).ConfigureAwait(false);
        return ttl > 0 ? new Session(store, options, lease, ttl, sentAt).Start() : null;
    }

    /// <summary>From now on a renewal moves the deadline only if the condition holds after it. If it does not, the session ends.</summary>
    public void Require(Func<CancellationToken, Task<bool>> condition) => _condition = condition;

    /// <summary>Completes when the session has ended and no longer renews.</summary>
    public Task WhenEndedAsync() => _running;

    /// <summary>Ends the session, if it is active, without revoking the lease.</summary>
    /// <returns>Completes when the callbacks of <see cref="Lost"/> that this call triggered have run.</returns>
    public Task EndAsync(SessionState reason)
    {
        lock (_gate)
        {
            if (_state != SessionState.Active)
            {
                return Task.CompletedTask;
            }

            _state = reason;
            return _options.LossTimers is { } timers ? CancelOnAsync(timers) : _lost.CancelAsync();
        }
    }

    /// <summary>Ends the session and then revokes the lease, so that the owner is notified before there can be a new holder.</summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        await EndAsync(SessionState.Closed).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _running.WaitAsync(cancellationToken).ConfigureAwait(false);
        await _store.RevokeAsync(Lease, cancellationToken).ConfigureAwait(false);
        await (AfterRevocation?.Invoke(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    /// <summary>Closes the session. Never throws: a lease that cannot be revoked expires.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            using var timeout = new CancellationTokenSource(IsActive ? RequestTimeout : RevokeTimeoutAfterLoss, Time);
            await CloseAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private Session Start()
    {
        _running = RunAsync();
        return this;
    }

    private async Task RunAsync()
    {
        using var stopping = _options.Stopping.Register(() => _ = EndAsync(SessionState.Stopped));
        using var deadline = _deadline = (_options.LossTimers ?? Time).CreateTimer(
            _ => WatchDeadline(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        WatchDeadline();
        await KeepAliveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void WatchDeadline()
    {
        lock (_gate)
        {
            if (CheckDeadline() == SessionState.Active)
            {
                _deadline!.Change(Delays.Clamp(UntilDeadline), Timeout.InfiniteTimeSpan);
            }
        }
    }

    private SessionState CheckDeadline()
    {
        lock (_gate)
        {
            if (UntilDeadline <= TimeSpan.Zero)
            {
                _ = EndAsync(SessionState.TimedOut);
            }

            return _state;
        }
    }

    // CancelAsync would leave the callbacks, and with them every linked token, to the thread pool.
    private Task CancelOnAsync(TimeProvider timers)
    {
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = timers.CreateTimer(Cancel, state: null, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        return cancelled.Task;

        void Cancel(object? state)
        {
            try
            {
                _lost.Cancel();
                cancelled.SetResult();
            }
            catch (AggregateException failures)
            {
                cancelled.SetException(failures);
            }
        }
    }

    private async Task KeepAliveAsync()
    {
        var interval = Min(_options.RenewalInterval, Ttl / 3);
        while (IsActive && await Time.TryDelayAsync(interval - SinceRenewal, _lost.Token).ConfigureAwait(false))
        {
            try
            {
                await RenewAsync().ConfigureAwait(false);
            }
            catch (Exception)
            {
                // Whatever the failure, the lease is valid until the deadline, and the next attempt may succeed.
                await Time.DelayAsync(Delays.Retry, _lost.Token).ConfigureAwait(false);
            }
        }
    }

    private async Task RenewAsync()
    {
        Lost.ThrowIfCancellationRequested();
        var timeout = Min(Ttl / 3, RequestTimeout);
        var sentAt = Time.GetTimestamp();
        var ttl = TimeSpan.FromSeconds(await _store.RenewAsync(Lease, timeout, _lost.Token).ConfigureAwait(false));
        if (ttl <= TimeSpan.Zero || !await ConditionHoldsAsync(timeout).ConfigureAwait(false))
        {
            _ = EndAsync(SessionState.Revoked);
            return;
        }

        lock (_gate)
        {
            if (!IsActive)
            {
                return;
            }

            // A proxy that shares an earlier renewal reports less than the granted TTL.
            var remaining = _validFor - Time.GetElapsedTime(_renewalSentAt, sentAt);
            _validFor = ttl > remaining ? ttl : remaining;
            Volatile.Write(ref _renewalSentAt, sentAt);
        }

        _options.Renewed?.Invoke(this);
    }

    private async Task<bool> ConditionHoldsAsync(TimeSpan timeout)
    {
        if (_condition is not { } condition)
        {
            return true;
        }

        using var timer = new CancellationTokenSource(timeout, Time);
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, _lost.Token);
        return await condition(attempt.Token).ConfigureAwait(false);
    }
}
