using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting.Clustering;
using ActorEtcd.Host.Member.Hosting.Downing;
using Akka.Configuration;
using Akka.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>The options of <c>WithEtcdClustering</c>.</summary>
public sealed class EtcdClusteringOptions
{
    // DowningActor decides. It shares the lease of this strategy with instances that run Akka's resolver.
    private static readonly string Resolver = $$"""
        akka.cluster.downing-provider-class = "{{typeof(QuorumDowningProvider).FullName}}, ActorEtcd.Member"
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

    /// <summary>
    /// Whether an instance whose node fails leaves the Akka cluster and shuts down; true by default. Turn it off if the
    /// application handles <see cref="EtcdNodeFailed"/> itself.
    /// </summary>
    public bool LeaveWhenNodeFails { get; set; } = true;

    internal void Apply(AkkaConfigurationBuilder builder)
    {
        ClusteringExtension.AddTo(builder, this);
        builder.AddHocon(ConfigurationFactory.ParseString(Resolver), HoconAddMode.Prepend);
        Lease.Apply(builder);
        Discovery.Apply(builder);
    }
}
