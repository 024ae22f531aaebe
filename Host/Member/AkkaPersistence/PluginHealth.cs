using Akka.Persistence;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The health check of the journal and the snapshot store. Akka's own sees only its circuit breaker, and only after failures.</summary>
internal static class PluginHealth
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds a trial write to the result of Akka's check.</summary>
    public static async Task<PersistenceHealthCheckResult> CheckAsync(
        PluginStore store, WriteBreaker breaker, Task<PersistenceHealthCheckResult> inherited, bool helpsToFreeSpace, CancellationToken cancellationToken)
    {
        var result = await inherited.ConfigureAwait(false);
        if (breaker.IsOpen)
        {
            return result with { Status = PersistenceHealthStatus.Unhealthy, Description = "The circuit breaker refuses writes.", Exception = breaker.LastFailure };
        }

        try
        {
            // The put never runs, but it needs the quorum, the permission and a store without an alarm.
            using var space = await store.AdmitAsync(store.RefusedBytes, helpsToFreeSpace, ProbeTimeout, cancellationToken).ConfigureAwait(false);
            await store.CommitAsync(store.Transaction().ElsePut(store.Keys.TagClock, Bytes.Empty), ProbeTimeout, cancellationToken).ConfigureAwait(false);

            // Akka's breaker stays half-open until the next recovery, which may never come. Only the description reveals that state.
            return result.Description?.Contains("half-open", StringComparison.Ordinal) == true
                ? result with { Status = PersistenceHealthStatus.Healthy, Description = "A trial write succeeded.", Exception = null }
                : result;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            return result with { Status = PersistenceHealthStatus.Unhealthy, Description = $"A trial write failed: {failure.Message}", Exception = failure };
        }
    }
}
