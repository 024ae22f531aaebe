using System.Runtime.CompilerServices;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>Runs requests concurrently and yields their results in order, so that a failure comes after everything before it.</summary>
internal static class ReadAhead
{
    public static async IAsyncEnumerable<TResult> SelectAsync<T, TResult>(
        IEnumerable<T> items, int window, Func<T, CancellationToken, Task<TResult>> request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var token = abandoned.Token;
        var running = new Queue<Task<TResult>>();
        try
        {
            foreach (var item in items)
            {
                running.Enqueue(Task.Run(() => request(item, token), CancellationToken.None));
                if (running.Count >= window)
                {
                    yield return await running.Dequeue().ConfigureAwait(false);
                }
            }

            while (running.TryDequeue(out var next))
            {
                yield return await next.ConfigureAwait(false);
            }
        }
        finally
        {
            await abandoned.CancelAsync().ConfigureAwait(false);
            await ((Task)Task.WhenAll(running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>For small results.</summary>
    public static ValueTask<TResult[]> AllAsync<T, TResult>(
        IEnumerable<T> items, Func<T, CancellationToken, Task<TResult>> request, CancellationToken cancellation) =>
        SelectAsync(items, BackupArchive.Parallelism, request, cancellation).ToArrayAsync(cancellation);
}
