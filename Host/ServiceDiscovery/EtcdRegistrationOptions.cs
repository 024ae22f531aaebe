using ActorEtcd.Host.ServiceDiscovery;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>What an instance of a service registers, and for how long.</summary>
public sealed class EtcdRegistrationOptions
{
    /// <summary>Precedes the name of the service; <c>services/</c> by default.</summary>
    public string Prefix { get; set; } = EndpointRecord.DefaultPrefix;

    /// <summary>The URLs to register, such as <c>http://*:8080</c>. By default, those of the web server.</summary>
    public IList<string> Urls { get; } = [];

    /// <summary>Replaces the host of each URL. By default only a wildcard is replaced, by a local address.</summary>
    public string? Host { get; set; }

    /// <summary>Registers only IP addresses of this network, such as <c>10.0.0.0/16</c>.</summary>
    public string? Subnet { get; set; }

    /// <summary>The name or a tag of the health checks to follow. An unhealthy instance is not registered.</summary>
    public string? HealthCheck { get; set; }

    /// <summary>How often the health and the machine's addresses are checked; 5 seconds by default.</summary>
    public TimeSpan CheckInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a crashed instance stays registered; 10 seconds by default.</summary>
    public TimeSpan TimeToLive { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long the host serves after withdrawing, so that callers learn of it; 3 s by default.</summary>
    public TimeSpan DrainDelay { get; set; } = TimeSpan.FromSeconds(3);
}
