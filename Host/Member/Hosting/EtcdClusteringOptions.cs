using ActorEtcd.Host.Member.Embedding;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>The options of <c>WithEtcdClustering</c>.</summary>
public sealed class EtcdClusteringOptions
{
    // The lease already keeps two sides from surviving, and downing all instances would take the store down too.
    private const string Resolver = $$"""
        akka.cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
        {{DowningReport.Resolver}} {
          active-strategy = lease-majority
          lease-majority.lease-implementation = {{EtcdLeaseOptions.Path}}
          down-all-when-unstable = off
        }
        """;

    /// <summary>The lease of the split brain resolver. Singletons and sharding can take it as their <c>LeaseImplementation</c>.</summary>
    public EtcdLeaseOptions Lease { get; set; } = new();

    /// <summary>What this instance registers. With seed nodes in place of Cluster Bootstrap, turn off <c>RegisterSelf</c>.</summary>
    public EtcdDiscoveryOptions Discovery { get; } = new();

    internal void Apply(AkkaConfigurationBuilder builder)
    {
        builder.AddHocon(ConfigurationFactory.ParseString(Resolver), HoconAddMode.Prepend).StartActors(static (system, _) => Check(system));
        Lease.Apply(builder);
        Discovery.Apply(builder);
    }

    private static void Check(ActorSystem system)
    {
        const string Strategy = $"{DowningReport.Resolver}.active-strategy";
        if (!system.Settings.HasCluster)
        {
            throw new ConfigurationException("WithEtcdClustering needs an Akka cluster; call WithClustering before it");
        }

        // Instances with different strategies can leave two sides running.
        if (system.Settings.Config.GetString(Strategy) is not "lease-majority" and var other)
        {
            throw new ConfigurationException($"a later call has set {Strategy} to {other}; call WithEtcdClustering after WithClustering");
        }
    }
}
