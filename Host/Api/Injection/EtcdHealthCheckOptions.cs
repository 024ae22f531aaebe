using Microsoft.Extensions.Diagnostics.HealthChecks;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Whether and how a health check is registered.</summary>
public sealed class EtcdHealthCheckOptions
{
    /// <summary>Whether the check is registered; true by default.</summary>
    public bool IsEnabled { get; set; } = true;

    /// <summary>
    /// The status during an outage, which all instances report at once. By default it is degraded with
    /// <c>AddEtcdClient</c>, <c>AddKeyedEtcdClient</c> and <c>AddEtcdConfiguration</c>, and otherwise unhealthy.
    /// </summary>
    public HealthStatus? FailureStatus { get; set; }

    /// <summary>The tags by which a probe selects its checks.</summary>
    public IList<string> Tags { get; } = [];

    internal void AddTo(HealthCheckServiceOptions health, string name, Func<IServiceProvider, IHealthCheck> create)
    {
        if (IsEnabled)
        {
            health.Registrations.Add(new HealthCheckRegistration(name, create, FailureStatus, Tags));
        }
    }
}
