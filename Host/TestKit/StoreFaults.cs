using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Messages;

namespace ActorEtcd.TestKit;

/// <summary>The faults between one instance's application and its store, and what the application does.</summary>
internal sealed class StoreFaults(int seed) : IStoreFaults
{
    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly List<(Bytes Name, Session Session)> _held = [];
    private readonly List<Session> _kept = [];
    private Dictionary<StoreSetback, int> _setbacks = [];

    public RequestFaults Requests { get; } = new(seed);

    public PersistenceFaults Persistence { get; } = new();

    public EtcdError WatchEnd { get; set; }

    public double ReplyLoss { get; set; }

    public TimeSpan ReadGap { get; set; }

    public TimeSpan WriteGap { get; set; }

    /// <summary>The longest timeout of the journals that the instance has written to; zero if there is none.</summary>
    public TimeSpan JournalTimeout { get; private set; }

    /// <summary>The TTLs of the leases that it renews.</summary>
    public List<TimeSpan> LeaseTimeouts
    {
        get
        {
            lock (_gate)
            {
                return [.. _kept.Where(static kept => kept.IsActive).Select(static kept => kept.Ttl)];
            }
        }
    }

    public void Heal()
    {
        (ReplyLoss, WatchEnd) = (0, EtcdError.None);
        Requests.Heal();
        Persistence.Begin(fault: null);
    }

    public ValueTask<OpResult> SendAsync(
        RequestOp request, Func<RequestOp, CancellationToken, ValueTask<OpResult>> send, CancellationToken stop)
        => Requests.SendAsync(request, send, stop);

    public Task AdmitGrantAsync(CancellationToken stop) => Requests.AdmitGrantAsync(stop);

    public Task AdmitWatchAsync(long fromRevision, CancellationToken stop)
        => Requests.AdmitWatchAsync(fromRevision, stop);

    public async Task RunAsync(PersistenceStep kind, string persistenceId, Func<Task> run)
    {
        try
        {
            await Persistence.RunAsync(kind, persistenceId, run).ConfigureAwait(false);
        }
        catch (Exception) when (kind != PersistenceStep.Persist)
        {
            // The journal counts failed persists, because its circuit breaker fails some before they get here.
            Count(kind switch
            {
                PersistenceStep.Snapshot => StoreSetback.FailedSnapshot,
                PersistenceStep.Deletion => StoreSetback.FailedDeletion,
                _ => StoreSetback.FailedRecovery,
            });
            throw;
        }
    }

    public Task HoldReplyAsync(bool isRead, CancellationToken cancellationToken)
        => Task.Delay(isRead ? ReadGap : WriteGap, cancellationToken);

    public void Count(StoreSetback setback)
    {
        lock (_gate)
        {
            _setbacks[setback] = _setbacks.GetValueOrDefault(setback) + 1;
        }
    }

    /// <summary>The counts since the last call.</summary>
    public Dictionary<StoreSetback, int> TakeSetbacks()
    {
        lock (_gate)
        {
            (var taken, _setbacks) = (_setbacks, []);
            return taken;
        }
    }

    public void Persists(TimeSpan timeout)
    {
        lock (_gate)
        {
            JournalTimeout = timeout > JournalTimeout ? timeout : JournalTimeout;
        }
    }

    public bool DropsReply()
    {
        lock (_gate)
        {
            return ReplyLoss > 0 && _random.NextDouble() < ReplyLoss;
        }
    }

    public void Acquired(Bytes name, Session session)
    {
        lock (_gate)
        {
            _held.RemoveAll(static held => !held.Session.IsActive);
            _held.Add((name.ToArray(), session));
        }
    }

    public void Keeps(Session session)
    {
        lock (_gate)
        {
            _kept.RemoveAll(static kept => !kept.IsActive);
            _kept.Add(session);
        }

        session.Lost.Register(() =>
        {
            if (session.State is SessionState.TimedOut or SessionState.Revoked)
            {
                Count(StoreSetback.LostLease);
            }
        });
    }

    /// <param name="name">Null for any lock.</param>
    public bool Holds(Bytes? name)
    {
        lock (_gate)
        {
            return _held.Exists(held => held.Session.IsActive && (name is not { } wanted || held.Name == wanted));
        }
    }
}
