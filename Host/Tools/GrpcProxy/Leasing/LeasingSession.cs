using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>
/// The session behind all key ownership: a kept-alive lease, and a watch on the leasing keys that delivers revocations.
/// If either fails or auth is enabled, all ownership is dropped and a new session starts.
/// Invariant: the table serves reads only until the deadline of the <see cref="Session"/>, which is before the lease can expire.
/// </summary>
internal sealed class LeasingSession : IAsyncDisposable
{
    private const string Caller = "grpc-proxy";
    private const int LeasesRemembered = 16;

    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromSeconds(1));
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SuspendedFor = TimeSpan.FromMinutes(1);

    private readonly Upstream _upstream;
    private readonly KeyNamespace _space;
    private readonly KeyNamespace _leasingKeys;
    private readonly LeasingTable _table;
    private readonly OwnershipTransfer _transfer;
    private readonly UpstreamLease _lease;
    private readonly AnonymousAccess _access;
    private readonly TimeSpan _timeToLive;
    private readonly LogWriter _log;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly Queue<long> _leases = new();
    private readonly Task _running;
    private CancellationTokenSource? _current;
    private long _suspendedUntil;

    public LeasingSession(
        Upstream upstream, KeyNamespace space, KeyNamespace leasingKeys, LeasingTable table, OwnershipTransfer transfer, TimeSpan timeToLive, LogWriter log, TimeProvider time)
    {
        _upstream = upstream;
        _space = space;
        _leasingKeys = leasingKeys;
        _table = table;
        _transfer = transfer;
        _lease = new UpstreamLease(upstream);
        _access = new AnonymousAccess(upstream, space, time);
        _timeToLive = timeToLive;
        _log = log;
        _time = time;
        _running = RunAsync();
    }

    /// <summary>Suspends leasing temporarily, because cached reads would bypass authorization. Thread-safe.</summary>
    public void Suspend()
    {
        Volatile.Write(ref _suspendedUntil, Environment.TickCount64 + (long)SuspendedFor.TotalMilliseconds);
        if (_table.Lease != 0)
        {
            _table.Close();
            End(Volatile.Read(ref _current));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private static void End(CancellationTokenSource? session)
    {
        try
        {
            session?.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The session has already closed.
        }
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                if (Environment.TickCount64 >= Volatile.Read(ref _suspendedUntil))
                {
                    await OwnAsync();
                }
            }
            catch (Exception failure) when (failure is GrpcStatusException or GrpcCallException)
            {
                _log.Write(LogSeverity.Warn, Caller, "failed to create a leasing session; retrying", ("error", failure.Message));
            }
            catch (OperationCanceledException)
            {
                // The proxy is stopping, or leasing was suspended.
            }

            await Retry.WaitUnlessStoppedAsync(_time, _stop.Token);
        }
    }

    private async Task OwnAsync()
    {
        using var session = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var options = new SessionOptions(_time) { Stopping = session.Token, Renewed = renewed => _table.Renew(ValidUntil(renewed)) };
        await using var lease = await Session.OpenAsync(_lease, _timeToLive, options, session.Token);
        Remember(lease.Lease.Value);
        Volatile.Write(ref _current, session);
        _table.Open(lease.Lease.Value, ValidUntil(lease));
        _log.Write(LogSeverity.Info, Caller, "leasing session started", ("lease-ttl", (long)lease.Ttl.TotalSeconds));
        var renewing = lease.WhenEndedAsync();
        var watching = WatchAsync(lease.GrantRevision + 1, session.Token);
        var checking = CheckAccessAsync(session.Token);
        try
        {
            await await Task.WhenAny(renewing, watching, checking);
            session.Token.ThrowIfCancellationRequested();
            _log.Write(LogSeverity.Warn, Caller, "leasing session expired; starting a new one");
        }
        finally
        {
            _table.Close();
            Volatile.Write(ref _current, null);
            await session.CancelAsync();
            await Task.WhenAll(renewing, watching, checking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Suspends leasing once auth is enabled. etcd would go on serving the session's watch and renewals.</summary>
    private async Task CheckAccessAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(AnonymousAccess.Window);
        while (await timer.WaitForNextTickAsync(cancellation))
        {
            try
            {
                await _access.AskAsync(CallContext.Own(RequestTimeout, cancellation));
            }
            catch (GrpcStatusException failure) when (AnonymousAccess.IsRefusal(failure.Status))
            {
                Suspend();
                return;
            }
            catch (GrpcStatusException)
            {
                // The session's deadline limits how long an unreachable cluster's keys are served.
            }
        }
    }

    private static long ValidUntil(Session session) => Environment.TickCount64 + (long)session.UntilDeadline.TotalMilliseconds;

    private void Remember(long lease)
    {
        lock (_leases)
        {
            _leases.Enqueue(lease);
            if (_leases.Count > LeasesRemembered)
            {
                _leases.Dequeue();
            }
        }
    }

    private bool IsOwn(long lease)
    {
        lock (_leases)
        {
            return _leases.Contains(lease);
        }
    }

    /// <summary>
    /// Watches the leasing keys, failing over between endpoints. Returns if the cluster cancels the watch, since events may be lost.
    /// </summary>
    private async Task WatchAsync(long next, CancellationToken cancellation)
    {
        var keys = _space.In(_leasingKeys.All);
        using var session = new WatchSession();
        await session.AddAsync(
            new() { Key = keys.Key, RangeEnd = keys.End, StartRevision = next, ProgressNotify = true }, Handle);
        while (true)
        {
            try
            {
                var channel = await _upstream.PickAsync(CallContext.Own(timeout: null, cancellation));
                await session.RunOnAsync(channel, cancellation);
                cancellation.ThrowIfCancellationRequested();
                return;
            }
            catch (Exception failure) when (failure is GrpcStatusException or GrpcCallException)
            {
                await Retry.WaitAsync(_time, cancellation);
            }
        }

        Task Handle(WatchResponse response)
        {
            if (response is { Canceled: true, CompactRevision: 0 })
            {
                // The watch was rejected, and an immediate retry would be too.
                Suspend();
            }

            Take(response.Events);
            return Task.CompletedTask;
        }
    }

    private void Take(IEnumerable<Event> events)
    {
        foreach (var watchEvent in events)
        {
            var key = _leasingKeys.Out(_space.Out(watchEvent.Kv.Key));
            var isGone = watchEvent.Type == Event.Types.EventType.Delete;
            if (isGone)
            {
                _table.Dispute(key, watchEvent.Kv.ModRevision, isGone: true);
            }
            else if (watchEvent.Kv.Value.Equals(LeasingTxn.Revoked) && IsOwn(watchEvent.Kv.Lease))
            {
                _table.Dispute(key, watchEvent.Kv.ModRevision, isGone: false);
                _ = _transfer.ReleaseAsync(key, watchEvent.Kv.CreateRevision);
            }
        }
    }
}
