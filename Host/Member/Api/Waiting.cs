namespace ActorEtcd.Host.Member.Api;

/// <summary>Cancellable waits. Cancelling does not stop the awaited operation.</summary>
internal static class Waiting
{
    public static ValueTask<T> WaitAsync<T>(this ValueTask<T> response, CancellationToken cancellationToken)
        => cancellationToken.CanBeCanceled && !response.IsCompleted ? WaitOrAbandonAsync(response.AsTask(), cancellationToken) : response;

    // This is the path of every cancellable request, so only an abandoned one gets a second continuation.
    private static async ValueTask<T> WaitOrAbandonAsync<T>(Task<T> response, CancellationToken cancellationToken)
    {
        try
        {
            return await response.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = response.Observed();
            throw;
        }
    }
}
