using ActorEtcd.Client;
using Medallion.Threading;

namespace ActorEtcd.Host.DistributedLock;

/// <summary>A lock whose timeout limits the wait for other holders. A store that does not respond throws.</summary>
internal sealed class NamedLock(IEtcd etcd, string name, string queue, TimeSpan timeToLive, TimeProvider time)
    : IDistributedLock
{
    /// <summary>Above the store's own timeouts, which do not apply before an embedded node's first quorum.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    public string Name => name;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken)
        => Block(() => TryAcquireAsync(timeout, cancellationToken).AsTask());

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken)
        => Block(() => AcquireAsync(timeout, cancellationToken).AsTask());

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout, CancellationToken cancellationToken)
        => new(TryLockAsync(Checked(timeout), cancellationToken));

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout, CancellationToken cancellationToken)
        => new(LockAsync(Checked(timeout ?? Timeout.InfiniteTimeSpan), cancellationToken));

    // Off the caller's synchronization context, which a decorator of the store might wait for.
    private static T Block<T>(Func<Task<T>> call) => Task.Run(call).GetAwaiter().GetResult();

    private static TimeSpan Checked(TimeSpan timeout) => (long)timeout.TotalMilliseconds is >= -1 and <= int.MaxValue
        ? timeout
        : throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "use 0 to 24 days, or an infinite timeout");

    private async Task<IDistributedSynchronizationHandle> LockAsync(TimeSpan timeout, CancellationToken cancellation)
        => await TryLockAsync(timeout, cancellation).ConfigureAwait(false)
            ?? throw new TimeoutException($"the lock '{queue}' was not acquired within {timeout}");

    private async Task<IDistributedSynchronizationHandle?> TryLockAsync(
        TimeSpan timeout, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var held = timeout == Timeout.InfiniteTimeSpan
            ? await etcd.LockAsync(queue, timeToLive, cancellation).ConfigureAwait(false)
            : await LockWithinAsync(timeout, cancellation).ConfigureAwait(false);
        return held is null ? null : new EtcdDistributedLockHandle(held);
    }

    private async Task<IEtcdHeldKey?> LockWithinAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        // A free lock is acquired even if that takes longer than the timeout.
        var begunAt = time.GetTimestamp();
        var free = await RequestAsync(token => etcd.TryLockAsync(queue, timeToLive, token), cancellation)
            .ConfigureAwait(false);
        var remaining = timeout - time.GetElapsedTime(begunAt);
        if (free is not null || remaining <= TimeSpan.Zero)
        {
            return free;
        }

        var (isInTime, held) = await WithinAsync(
            remaining, token => etcd.LockAsync(queue, timeToLive, token), cancellation).ConfigureAwait(false);
        if (!isInTime)
        {
            // A waiter does not notice an outage, but this read does.
            await RequestAsync(token => etcd.LeaderAsync(queue, token), cancellation).ConfigureAwait(false);
        }

        return held;
    }

    private async Task<T?> RequestAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellation)
        => await WithinAsync(RequestTimeout, request, cancellation).ConfigureAwait(false) is (true, var result)
            ? result
            : throw new EtcdException(EtcdError.Timeout);

    private async Task<(bool IsInTime, T? Result)> WithinAsync<T>(
        TimeSpan limit, Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return (true, await call(either.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            return default;
        }
    }
}
