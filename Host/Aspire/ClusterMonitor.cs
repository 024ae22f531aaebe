using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting;

/// <summary>Derives a cluster's state and health from those of its members.</summary>
internal sealed class ClusterMonitor(ActorEtcdResource cluster) : IHealthCheck
{
    private volatile bool _isServing;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
        => Task.FromResult(_isServing ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy("No quorum."));

    public async Task RunAsync(InitializeResourceEvent context, CancellationToken stop)
    {
        var logs = context.Services.GetRequiredService<ILogger<ActorEtcdResource>>();
        var members = cluster.Members.ToDictionary(
            static member => (IResource)member.Resource, static CustomResourceSnapshot? (_) => null);
        string? shown = null;
        await foreach (var change in context.Notifications.WatchAsync(stop).ConfigureAwait(false))
        {
            if (!members.ContainsKey(change.Resource))
            {
                continue;
            }

            members[change.Resource] = change.Snapshot;
            var healthy = members.Values.Count(static member => member?.HealthStatus == HealthStatus.Healthy);
            _isServing = healthy > members.Count / 2;
            var state = StateOf([.. members.Values.Select(static member => member?.State?.Text)]);
            if (state == shown)
            {
                continue;
            }

            if (state == KnownResourceStates.Running)
            {
                var available = new ConnectionStringAvailableEvent(cluster, context.Services);
                await context.Eventing.PublishAsync(available, stop).ConfigureAwait(false);
            }
            else if (state == KnownResourceStates.FailedToStart)
            {
                logs.LogError(
                    "No member of '{Cluster}' could start. Check that actor-etcd is on the PATH, or call WithProgram.",
                    cluster.Name);
            }

            shown = state;
            await context.Notifications.PublishUpdateAsync(cluster, snapshot => snapshot with { State = state })
                .ConfigureAwait(false);
        }
    }

    private static string StateOf(string?[] members)
    {
        if (members.Contains(KnownResourceStates.Running))
        {
            return KnownResourceStates.Running;
        }

        var haveAllEnded = members.All(static state => KnownResourceStates.TerminalStates.Contains(state));
        return haveAllEnded ? members[0]! : KnownResourceStates.Starting;
    }
}
