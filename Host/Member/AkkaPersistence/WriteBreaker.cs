using Akka.Actor;
using Akka.Pattern;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// The circuit breaker for a plug-in's writes, which counts only timeouts. That of Akka's base classes counts every failure, so a refusal
/// for lack of space would block the recoveries and deletions that free it.
/// </summary>
internal sealed class WriteBreaker(IScheduler scheduler, Akka.Configuration.Config section)
{
    private readonly CircuitBreaker _breaker = new(
        scheduler, section.GetInt("max-failures"), section.GetTimeSpan("call-timeout"), section.GetTimeSpan("reset-timeout"));

    public bool IsOpen => _breaker.IsOpen;

    public Exception? LastFailure => _breaker.LastCaughtException;

    /// <summary>Starts the write before it returns, unless the breaker refuses it.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> write)
    {
        var writing = Task.CompletedTask;
        try
        {
            await _breaker.WithCircuitBreaker(StartAsync).ConfigureAwait(false);
        }
        catch (OpenCircuitException) when (!_breaker.IsOpen)
        {
            // A half-open breaker admits one call. Refusing the others would stop their actors, however long the store has been back.
            using var limit = new CancellationTokenSource(_breaker.CallTimeout, TimeProvider.System);
            await StartAsync(limit.Token).ConfigureAwait(false);
        }

        await writing.ConfigureAwait(false);

        Task StartAsync(CancellationToken limit) => FailIfUnavailableAsync(writing = write(limit).Observed(), limit);
    }

    private static async Task FailIfUnavailableAsync(Task writing, CancellationToken limit)
    {
        await writing.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        limit.ThrowIfCancellationRequested();
        if (writing.Exception?.InnerException is TimeoutException)
        {
            await writing.ConfigureAwait(false);
        }
    }
}
