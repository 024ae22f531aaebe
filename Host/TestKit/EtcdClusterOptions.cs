using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.TestKit;

/// <summary>The shape of an <see cref="EtcdCluster"/>, and the application that runs in each of its instances.</summary>
public sealed class EtcdClusterOptions
{
    /// <summary>The number of members.</summary>
    public int Members { get; init; } = 3;

    /// <summary>
    /// Whether the members have an arbiter, which is in memory. With two, the start waits until it protects them.
    /// </summary>
    public bool HasArbiter { get; init; }

    /// <summary>The number of client-only instances at the start. Any number above 0 implies <see cref="ServeClients"/>.</summary>
    public int Clients { get; init; }

    /// <summary>
    /// Whether the members have client listeners, which <see cref="EtcdCluster.AddClientAsync"/> needs. The test project must reference
    /// the package ActorEtcd.Server.
    /// </summary>
    public bool ServeClients { get; init; }

    /// <summary>Whether link faults and kills also apply to the application's own Akka.Remote connections, and so to its Akka cluster.</summary>
    public bool IncludeRemoting { get; init; }

    /// <summary>Seeds <see cref="EtcdCluster.Random"/> and the election timeouts.</summary>
    public int Seed { get; init; } = 1;

    /// <summary>Adds the application's services and configuration sources, each time that an instance starts.</summary>
    /// <remarks>It may call <c>AddEtcd</c> with options or <c>AddAkka</c>: the store is moved into the cluster.</remarks>
    public Action<IHostApplicationBuilder, EtcdMember>? ConfigureHost { get; init; }

    /// <summary>Adds the application's actors, each time that an instance starts; without <c>WithEtcd</c>, which the cluster adds itself.</summary>
    public Action<AkkaConfigurationBuilder, EtcdMember>? ConfigureAkka { get; init; }

    internal bool HasClientListeners => ServeClients || Clients > 0;
}
