using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>The options of <c>WithEtcdClustering</c>.</summary>
public sealed class EtcdClusteringOptions
{
    private const string SeedNodes = "akka.cluster.seed-nodes";

    // The lease already keeps two sides from surviving, and downing all instances would take the store down too.
    // DownedInstances decides when the lease is released, and ClusterMembershipActor when the seed nodes are joined.
    private const string Resolver = $$"""
        akka.cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
        {{DowningReport.Resolver}} {
          active-strategy = lease-majority
          lease-majority.lease-implementation = {{EtcdLeaseOptions.Path}}
          lease-majority.release-after = 1s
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
        var seeds = builder.Configuration.HasValue ? builder.Configuration.Value.GetStringList(SeedNodes, []) : [];
        if (seeds.Count > 0)
        {
            builder.AddHocon($"{SeedNodes} = []", HoconAddMode.Prepend);
        }

        builder.AddHocon(ConfigurationFactory.ParseString(Resolver), HoconAddMode.Prepend)
            .StartActors((system, _) => Start(system, [.. seeds.Select(Address.Parse)]));
        Lease.Apply(builder);
        Discovery.Apply(builder);
    }

    private void Start(ActorSystem system, Address[] seeds)
    {
        Check(system);
        if (system.Settings.Config.GetStringList(SeedNodes, []).Count > 0)
        {
            seeds = [];
            Logging.GetLogger(system, "etcd").Warning(
                "this instance can take shards before its store serves; set {0} before WithEtcdClustering", SeedNodes);
        }

        var downed = Etcd.Get(system).Downed ??= new DownedInstances(system, TimeProvider.System);
        ((ExtendedActorSystem)system).SystemActorOf(
            Props.Create(() => new ClusterMembershipActor(downed, seeds, LeaveWhenNodeFails)).WithDeploy(Deploy.Local));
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
