using Microsoft.Extensions.Diagnostics.HealthChecks;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Whether a node can serve requests, and the reason if not.</summary>
public readonly record struct EtcdHealth(bool IsHealthy, string Reason)
{
    /// <summary>Begins the reason of a store that lacks nothing but space.</summary>
    internal const string OutOfSpace = "the store is out of space";

    /// <summary>The reason of a remote client whose first probe has no result yet.</summary>
    internal const string Connecting = "connecting to the endpoints";

    internal static EtcdHealth Terminated => new(IsHealthy: false, "the store has been shut down");

    // A full store is full for every instance, and they must stay in service to read and to delete.
    internal HealthCheckResult ToResult(HealthStatus failure = HealthStatus.Unhealthy)
    {
        if (IsHealthy)
        {
            return HealthCheckResult.Healthy();
        }

        var isFull = Reason.StartsWith(OutOfSpace, StringComparison.Ordinal);
        return new(isFull && failure == HealthStatus.Unhealthy ? HealthStatus.Degraded : failure, Reason);
    }
}
