using Akka.Persistence;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The health check of the journal and the snapshot store. Akka's own sees only its circuit breaker, and only after failures.</summary>
internal static class PluginHealth
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Adds a trial write to the result of Akka's check.</summary>
    public static async Task<PersistenceHealthCheckResult> CheckAsync(
        PluginStore store, Task<PersistenceHealthCheckResult> inherited, bool helpsToFreeSpace, CancellationToken cancellationToken)
    {
        var result = await inherited.ConfigureAwait(false);
        try
        {
            // The put never runs, but it needs the quorum, the permission and a store without an alarm.
            using var space = await store.AdmitAsync(store.RefusedBytes, helpsToFreeSpace, ProbeTimeout, cancellationToken).ConfigureAwait(false);
            await store.CommitAsync(store.Transaction().ElsePut(store.Keys.TagClock, Bytes.Empty), ProbeTimeout, cancellationToken).ConfigureAwait(false);
            return result;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            return result with { Status = PersistenceHealthStatus.Unhealthy, Description = $"A trial write failed: {failure.Message}", Exception = failure };
        }
    }
}
