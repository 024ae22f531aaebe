namespace ActorEtcd.Client;

/// <summary>Queues expensive work fairly among clients, and drops it if its client leaves first.</summary>
internal static class FairQueue
{
    /// <summary>Runs the work in one of the slots.</summary>
    /// <exception cref="OperationCanceledException">The caller left before the work started.</exception>
    public static async ValueTask<T> RunInTurnAsync<T>(this SemaphoreSlim slots, IRemoteCaller? caller, Func<ValueTask<T>> work)
    {
        var (own, cancellation) = (caller?.Turns, caller?.CancellationToken ?? default);
        await (own?.WaitAsync(cancellation) ?? Task.CompletedTask).ConfigureAwait(false);
        try
        {
            await slots.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                // Returns control to the caller before the long work.
                await Task.Yield();
                cancellation.ThrowIfCancellationRequested();
                return await work().ConfigureAwait(false);
            }
            finally
            {
                slots.Release();
            }
        }
        finally
        {
            own?.Release();
        }
    }
}
