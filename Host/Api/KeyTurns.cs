using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using ActorEtcd.Client;

namespace ActorEtcd.Host.Api;

/// <summary>
/// Runs a client's updates of one key in turn. Of N concurrent attempts only one succeeds, so they would take N²/2
/// transactions.
/// </summary>
internal sealed class KeyTurns
{
    private static readonly ConditionalWeakTable<IEtcd, KeyTurns> ByClient = [];

    private readonly Dictionary<Bytes, Queue> _queues = [];

    public static KeyTurns Of(IEtcd etcd) => ByClient.GetOrAdd(etcd, static _ => new());

    public async Task<T> RunAsync<T>(Bytes key, Func<Task<T>> update, CancellationToken cancellationToken)
    {
        key = key.ToArray();
        Queue? queue;
        lock (_queues)
        {
            if (!_queues.TryGetValue(key, out queue))
            {
                _queues[key] = queue = new Queue();
            }

            queue.Length++;
        }

        try
        {
            return await queue.RunAsync(update, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            lock (_queues)
            {
                if (--queue.Length == 0)
                {
                    _queues.Remove(key);
                    queue.Dispose();
                }
            }
        }
    }

    private sealed class Queue : IDisposable
    {
        private readonly SemaphoreSlim _turn = new(1);
        private volatile ExceptionDispatchInfo? _outage;

        public int Length { get; set; }

        public async Task<T> RunAsync<T>(Func<Task<T>> update, CancellationToken cancellationToken)
        {
            var earlierOutage = _outage;
            await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            var sharedOutage = _outage == earlierOutage ? null : _outage;
            try
            {
                // Otherwise the last of N waiters would learn of an outage after N timeouts.
                sharedOutage?.Throw();
                return await update().ConfigureAwait(false);
            }
            catch (EtcdException failure) when (sharedOutage is null && failure.IsTransient)
            {
                _outage = ExceptionDispatchInfo.Capture(failure);
                throw;
            }
            finally
            {
                _turn.Release();
            }
        }

        public void Dispose() => _turn.Dispose();
    }
}
