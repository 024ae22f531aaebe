namespace ActorEtcd.Host.Member.Api;

/// <summary>Cancellable waits. Cancelling does not stop the awaited operation.</summary>
internal static class Waiting
{
    public static ValueTask<T> WaitAsync<T>(this ValueTask<T> response, CancellationToken cancellationToken)
        => cancellationToken.CanBeCanceled && !response.IsCompleted ? new(response.AsTask().WaitAsync(cancellationToken)) : response;
}
