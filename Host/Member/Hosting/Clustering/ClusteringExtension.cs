using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting.Downing;
using ActorEtcd.Host.Member.Hosting.Formation;
using ActorEtcd.Host.Member.Hosting.Injection;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;

namespace ActorEtcd.Host.Member.Hosting.Clustering;

/// <summary>
/// Starts the actors of <c>WithEtcdClustering</c> with the actor system, and so before the application's start-up code,
/// which may wait until the instance has joined.
/// </summary>
internal sealed class ClusteringExtension : ExtensionIdProvider<DownedInstances>
{
    private const string SeedNodes = "akka.cluster.seed-nodes";
    private const string Strategy = $"{DowningReport.Resolver}.active-strategy";
    private const string Provider = "akka.cluster.downing-provider-class";
    private const string DiscoveryMethod = "akka.discovery.method";

    /// <summary>Call it before the options have added their HOCON.</summary>
    public static void AddTo(AkkaConfigurationBuilder builder, EtcdClusteringOptions options)
    {
        var setup = builder.Setups.OfType<MembershipSetup>().FirstOrDefault();
        if (setup is null)
        {
            setup = new MembershipSetup { Earlier = builder.Configuration.GetOrElse(ConfigurationFactory.Empty) };
            builder.AddSetup(setup).WithExtension<ClusteringExtension>();
        }

        (setup.LeavesWhenNodeFails, setup.Discovery) = (options.LeaveWhenNodeFails, options.Discovery);
        if (builder.Configuration.GetOrElse(ConfigurationFactory.Empty).GetStringList(SeedNodes, []) is { Count: > 0 } seeds)
        {
            setup.Seeds = [.. seeds.Select(Address.Parse)];
            builder.AddHocon($"{SeedNodes} = []", HoconAddMode.Prepend);
        }
    }

    public override DownedInstances CreateExtension(ExtendedActorSystem system)
    {
        var etcd = Etcd.Get(system);
        EtcdStartup.Check(system);
        var setup = system.Settings.Setup.Get<MembershipSetup>().Value;
        var (seeds, leaves) = (setup.Seeds, setup.LeavesWhenNodeFails);
        if (system.Settings.Config.GetStringList(SeedNodes, []).Count > 0)
        {
            seeds = [];
            Logging.GetLogger(system, "etcd").Warning(
                "this instance can take shards before its store serves; set {0} before WithEtcdClustering", SeedNodes);
        }

        WarnOfReplaced(system, setup.Earlier);
        var downed = ActorSystemEtcd.Of(system).Downed = new DownedInstances(system);
        system.SystemActorOf(
            Props.Create(() => new ClusterMembershipActor(downed, leaves)).WithDeploy(Deploy.Local));
        if (FormationSettings.Of(system, downed, seeds, setup.Discovery) is { } formation)
        {
            system.SystemActorOf(Props.Create(() => new FormationActor(formation)).WithDeploy(Deploy.Local));
        }

        var cluster = Cluster.Get(system);
        var provider = (QuorumDowningProvider)cluster.DowningProvider;
        var props = Props.Create(() => new DowningActor(downed, provider));
        system.SystemActorOf(
            props.WithDispatcher(cluster.Settings.UseDispatcher).WithDeploy(Deploy.Local), DowningActor.Name);
        return downed;
    }

    /// <summary>Runs before the node starts, which would otherwise outlive the failed start.</summary>
    public static void Check(ExtendedActorSystem system)
    {
        if (!system.Settings.Setup.Get<MembershipSetup>().HasValue)
        {
            return;
        }

        if (!system.Settings.HasCluster)
        {
            throw new ConfigurationException("WithEtcdClustering needs an Akka cluster; call WithClustering before it");
        }

        // Instances with different strategies can leave two sides running.
        if (system.Settings.Config.GetString(Strategy) is not "lease-majority" and var other)
        {
            throw new ConfigurationException($"a later call has set {Strategy} to {other}; call WithEtcdClustering after WithClustering");
        }

        if (new ClusterSettings(system.Settings.Config, system.Name).DowningProviderType != typeof(QuorumDowningProvider))
        {
            throw new ConfigurationException(
                $"a later call has set {Provider}; remove that setting, or call WithEtcdClustering after it");
        }
    }

    // Every strategy comes with Akka's provider, and the default method of discovery is a placeholder in brackets.
    private static void WarnOfReplaced(ActorSystem system, Akka.Configuration.Config earlier)
    {
        foreach (var key in new[] { Strategy, Provider, DiscoveryMethod })
        {
            if (earlier.GetString(key) is [not '<', ..] chosen && chosen != system.Settings.Config.GetString(key)
                && !chosen.Contains(nameof(SplitBrainResolverProvider), StringComparison.Ordinal))
            {
                var advice = key == DiscoveryMethod ? "remove it, or set it after that call" : "remove it";
                Logging.GetLogger(system, "etcd")
                    .Warning("WithEtcdClustering has replaced the setting {0} = {1}; {2}", key, chosen, advice);
            }
        }
    }

    private sealed class MembershipSetup : Setup
    {
        /// <summary>The configuration before the first call.</summary>
        public required Akka.Configuration.Config Earlier { get; init; }

        public Address[] Seeds { get; set; } = [];

        public bool LeavesWhenNodeFails { get; set; }

        public EtcdDiscoveryOptions Discovery { get; set; } = new();
    }
}
