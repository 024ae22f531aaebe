using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting.Downing;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;

namespace ActorEtcd.Host.Member.Embedding;

/// <summary>
/// Warns of settings with which the application's Akka cluster can down the store's quorum: a downed instance terminates, and its
/// node with it. Only members report, since a client cannot tell whether the members belong to its Akka cluster.
/// </summary>
internal static class DowningReport
{
    public const string Resolver = "akka.cluster.split-brain-resolver";
    public const string Lease = $"{Resolver}.lease-majority.lease-implementation";
    public const string StableAfter = $"{Resolver}.stable-after";

    private const string Strategy = $"{Resolver}.active-strategy";
    private const string DownAll = $"{Resolver}.down-all-when-unstable";
    private const string Ttl = "heartbeat-timeout";

    public static void Log(ActorSystem system)
    {
        try
        {
            if (system.Settings.HasCluster)
            {
                Check(system);
            }
        }
        catch (Exception invalid) when (invalid is ArgumentException or FormatException or OverflowException)
        {
            // The lease or the resolver reports its own invalid setting.
        }
    }

    /// <summary>Once the member that continues alone is downed, its peer cannot serve either.</summary>
    /// <exception cref="ConfigurationException">The Akka cluster may down that member.</exception>
    public static void RequireSafeForPair(ActorSystem system)
    {
        var config = system.Settings.Config;
        if (system.Settings.HasCluster && new ClusterSettings(config, system.Name) is var cluster && Terminates(cluster)
            && string.Join(", and ", ChangesFor(config, cluster)) is { Length: > 0 } changes)
        {
            throw new ConfigurationException(
                "akka.etcd.arbiter: the Akka cluster could down the member that continues alone; "
                + $"on both instances, set {changes}. See WithEtcdClustering");
        }
    }

    private static bool Terminates(ClusterSettings cluster)
        => cluster.RunCoordinatedShutdownWhenDown && cluster.DowningProviderType != typeof(NoDowning);

    private static bool HasResolver(ClusterSettings cluster)
        => cluster.DowningProviderType == typeof(SplitBrainResolverProvider)
            || cluster.DowningProviderType == typeof(QuorumDowningProvider);

    private static void Check(ActorSystem system)
    {
        var (config, log) = (system.Settings.Config, Logging.GetLogger(system, "etcd"));
        var cluster = new ClusterSettings(config, system.Name);
        if (!EmbeddedSettings.HasTransport(config) && EmbeddedSettings.SectionOf(config).GetString("client-urls").Length == 0)
        {
            if (HasResolver(cluster) && LeaseInStore(config) is not null)
            {
                log.Warning(
                    "both sides of a network partition can survive, because the split brain resolver's lease is in a store that no other "
                    + "instance shares; set akka.etcd.initial-cluster or akka.etcd.endpoints");
            }
        }
        else if (Terminates(cluster) && string.Join(", and ", ChangesFor(config, cluster)) is { Length: > 0 } changes)
        {
            log.Warning("in a network partition the Akka cluster can down the store's quorum; on every instance, set {0}. See WithEtcdClustering", changes);
        }
    }

    private static IEnumerable<string> ChangesFor(Akka.Configuration.Config config, ClusterSettings cluster)
    {
        if (!HasResolver(cluster))
        {
            yield return $"akka.cluster.downing-provider-class = \"{typeof(SplitBrainResolverProvider).FullName}, Akka.Cluster\"";
        }

        if (LeaseInStore(config) is not { } lease)
        {
            yield return $"{Strategy} = lease-majority with {Lease} = {EtcdLeaseOptions.Path}";
        }
        else if (lease.GetTimeSpan(Ttl) > config.GetTimeSpan(StableAfter))
        {
            // The resolver keeps its lease after a decision. If that instance fails next, the others need the lease to have expired.
            yield return $"{config.GetString(Lease)}.{Ttl} to at most {StableAfter}";
        }

        if (!string.Equals(config.GetString(DownAll), "off", StringComparison.OrdinalIgnoreCase))
        {
            yield return $"{DownAll} = off";
        }
    }

    /// <summary>The settings of the resolver's lease; null if it has none, or one that is kept elsewhere.</summary>
    private static Akka.Configuration.Config? LeaseInStore(Akka.Configuration.Config config)
        => string.Equals(config.GetString(Strategy), "lease-majority", StringComparison.OrdinalIgnoreCase)
            && config.GetString(Lease) is { Length: > 0 } path
            && config.GetString($"{path}.lease-class")?.Split(',')[0].Trim() == typeof(EtcdLease).FullName
            ? config.GetConfig(path).SafeWithFallback(config.WithFallback(LeaseProvider.DefaultConfig()).GetConfig("akka.coordination.lease"))
            : null;
}
