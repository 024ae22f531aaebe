using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>Measures and traces the requests to a back end, and runs sessions, locks and elections on it.</summary>
/// <param name="backend">The embedded node or the remote cluster.</param>
/// <param name="telemetry">Receives every request.</param>
/// <param name="faults">Null outside the test kit.</param>
/// <param name="backOff">Awaited before a key-value request is retried while the cluster is unavailable. Null disables retries.</param>
internal sealed class BackendStore(
    IEtcdBackend backend, StoreTelemetry telemetry, IStoreFaults? faults, Func<CancellationToken, Task>? backOff = null)
    : ILeaseStore, IKeyStore
{
    public StoreTelemetry Telemetry => telemetry;

    /// <summary>Null before the first expiring put.</summary>
    public LeaseSweeper? Sweeper { get; set; }

    /// <summary>Whether an idempotent request may succeed later: after an outage, or after a restart of the node.</summary>
    public static bool IsTransient(Exception failure)
        => failure is NodeFailedException or EtcdException { IsTransient: true }
            or EtcdException { Error: EtcdError.Stopped or EtcdError.NotLeader };

    /// <summary>Ends a watch as a restore with <c>--mark-compacted</c> does, so that its reader lists again.</summary>
    public static EtcdException RevisionWentBack() => new(EtcdError.Compacted, "the store's revision went back");

    /// <summary>A store for idempotent requests. They have no spans, because a held lock repeats them for as long as it lives.</summary>
    public BackendStore Retrying(Func<CancellationToken, Task> pause) => new(backend, telemetry, faults, pause);

    public ValueTask<OpResult> ExecuteAsync(RequestOp request, CancellationToken cancellationToken)
        => Sweeper is { } sweeper && request is PutRequest { Lease.IsNone: false } or TxnRequest
            ? GuardAsync(sweeper, request, cancellationToken)
            : SendAsync(request, cancellationToken);

    public Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken)
        => RetryAsync<RangeResult>(request, cancellationToken);

    public Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken)
        => RetryAsync<TxnResult>(request, cancellationToken);

    public Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
        => telemetry.RunAsync("lease_grant", async () =>
        {
            await (faults?.AdmitGrantAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
            return await backend.GrantAsync(ttlSeconds, cancellationToken).ConfigureAwait(false);
        }).AsTask();

    public ValueTask<int?> CountKeysAsync(LeaseId lease, CancellationToken cancellationToken)
        => telemetry.RunAsync<int?>("lease_ttl", () => new(backend.CountKeysAsync(lease, cancellationToken)));

    public Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
        => telemetry.RunAsync<long>("lease_renew", () => new(backend.RenewAsync(lease, timeout, cancellationToken)), isTraced: false).AsTask();

    public Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken) => telemetry.RunAsync("lease_revoke", async () =>
    {
        await backend.RevokeAsync(lease, cancellationToken).ConfigureAwait(false);
        return true;
    }).AsTask();

    /// <summary>Measures a call of maintenance, and exposes it to the test kit's faults.</summary>
    public Task<T> MaintainAsync<T>(string operation, bool isRead, Func<Task<T>> call, CancellationToken stop)
        => telemetry.RunAsync<T>(
            operation, () => faults is null ? new(call()) : WithFaultsAsync<T>(new(call()), isRead, stop)).AsTask();

    /// <summary>Like <see cref="IEtcdBackend.WatchAsync"/>, but a cancellation always throws.</summary>
    public IAsyncEnumerable<IReadOnlyCollection<WatchEvent>> WatchAsync(
        WatchRange range, long fromRevision, bool withPrevious, CancellationToken cancellationToken)
        => ChangesAsync(range, fromRevision, withPrevious, mayEndQuietly: false, cancellationToken);

    public async Task WatchUntilAsync(
        WatchRange range, long fromRevision, Func<WatchEvent, ValueTask<bool>> handler, CancellationToken cancellationToken)
    {
        try
        {
            // Each release of a lock cancels a watch, and an exception would be thrown again at every level.
            var batches = ChangesAsync(
                range, fromRevision, withPrevious: false, mayEndQuietly: true, cancellationToken);
            await foreach (var changes in batches.ConfigureAwait(false))
            {
                foreach (var change in changes)
                {
                    if (await handler(change).ConfigureAwait(false))
                    {
                        return;
                    }
                }
            }
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.Compacted)
        {
            // The caller reads again.
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.WatchCanceled)
        {
            // Likewise, but the cause may last.
            await TimeProvider.System.DelayAsync(Delays.Retry, cancellationToken).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<IReadOnlyCollection<WatchEvent>> ChangesAsync(
        WatchRange range,
        long fromRevision,
        bool withPrevious,
        bool mayEndQuietly,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        telemetry.AddWatches(1);
        try
        {
            await (faults?.AdmitWatchAsync(fromRevision, cancellationToken) ?? Task.CompletedTask)
                .ConfigureAwait(false);
            var batches = backend.WatchAsync(range, fromRevision, withPrevious, cancellationToken);
            await foreach (var changes in batches.ConfigureAwait(false))
            {
                if (faults is { WatchEnd: not EtcdError.None and var end })
                {
                    faults.Count(StoreSetback.CancelledWatch);
                    throw new EtcdException(end, "the test has cancelled this watch");
                }

                telemetry.AddEvents(changes.Count);
                yield return changes;
            }

            if (!mayEndQuietly)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            telemetry.AddWatches(-1);
        }
    }

    private ValueTask<OpResult> GuardAsync(LeaseSweeper sweeper, RequestOp request, CancellationToken cancellationToken)
        => sweeper.GuardAsync(this, request, () => SendAsync(request, cancellationToken), cancellationToken);

    private ValueTask<OpResult> SendAsync(RequestOp request, CancellationToken stop)
        => StoreTelemetry.IsObserved ? ObservedAsync(request, stop) : CallAsync(request, stop);

    private ValueTask<OpResult> CallAsync(RequestOp request, CancellationToken stop)
        => faults is null ? backend.ExecuteAsync(request, stop) : WithFaultsAsync(
            faults.SendAsync(request, backend.ExecuteAsync, stop),
            isRead: request is RangeRequest || (request is TxnRequest txn && TxnReads.IsReadOnly(txn)),
            stop);

    private async ValueTask<T> WithFaultsAsync<T>(ValueTask<T> call, bool isRead, CancellationToken stop)
    {
        try
        {
            var result = await call.ConfigureAwait(false);
            await faults!.HoldReplyAsync(isRead, stop).ConfigureAwait(false);
            return !isRead && faults.DropsReply()
                ? throw new EtcdException(EtcdError.TimeoutDueToConnectionLost, "the test has dropped the reply")
                : result;
        }
        catch (EtcdException failure) when (backOff is null
            && failure is { IsTransient: true } or { Error: EtcdError.NoSpace or EtcdError.Compacted })
        {
            faults!.Count(StoreSetback.FailedRequest);
            throw;
        }
    }

    private ValueTask<OpResult> ObservedAsync(RequestOp request, CancellationToken cancellationToken) => telemetry.RunAsync(
        request switch { RangeRequest => "range", PutRequest => "put", DeleteRangeRequest => "delete", _ => "txn" },
        () => CallAsync(request, cancellationToken),
        isTraced: backOff is null);

    private async Task<T> RetryAsync<T>(RequestOp request, CancellationToken cancellationToken)
        where T : OpResult
    {
        while (true)
        {
            try
            {
                cancellationToken.ThrowIfCancellationRequested();
                return (T)await ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (backOff is not null && IsTransient(failure))
            {
                await backOff(cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
