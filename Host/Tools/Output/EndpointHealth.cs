namespace ActorEtcd.Host.Tools.Output;

/// <summary>The result of one endpoint's health check.</summary>
internal sealed record EndpointHealth(string Endpoint, bool IsHealthy, string Took, string Error)
{
    /// <summary>0 if the endpoint did not report it.</summary>
    public ulong ClusterId { get; init; }
}
