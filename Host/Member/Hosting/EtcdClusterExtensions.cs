using System.Runtime.CompilerServices;
using ActorEtcd.Host.Member.Api;
using Akka.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Connects the store to Akka.Cluster, its leases and its discovery.</summary>
public static class EtcdClusterExtensions
{
    /// <summary>
    /// Sets up the lease, discovery, and a split brain resolver that keeps the side with the store's quorum. Call it on every instance,
    /// after <c>WithClustering</c>.
    /// </summary>
    /// <param name="builder">The actor system's configuration, which also needs <c>WithEtcd</c>.</param>
    /// <param name="configure">Sets the options of the lease and of discovery.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">An option is invalid; the message names it.</exception>
    public static AkkaConfigurationBuilder WithEtcdClustering(this AkkaConfigurationBuilder builder, Action<EtcdClusteringOptions>? configure = null)
    {
        var options = new EtcdClusteringOptions();
        configure?.Invoke(options);
        return builder.WithEtcdClustering(options);
    }

    /// <summary>Like the overload with a callback, for existing options, such as those of <c>IOptions</c>.</summary>
    [OverloadResolutionPriority(-1)] // A literal null must still mean "no callback".
    public static AkkaConfigurationBuilder WithEtcdClustering(
        this AkkaConfigurationBuilder builder, EtcdClusteringOptions options)
    {
        Trimming.Refuse(nameof(WithEtcdClustering));
        options.Apply(builder);
        return builder;
    }

    /// <summary>Configures the Akka.Coordination lease, by default with a TTL of 10 seconds in place of Akka's 120.</summary>
    /// <param name="builder">The actor system's configuration, which also needs <c>WithEtcd</c>.</param>
    /// <param name="options">The options, which singletons, sharding and the split brain resolver take as their <c>LeaseImplementation</c>.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">An option is invalid; the message names it.</exception>
    public static AkkaConfigurationBuilder WithEtcdLease(this AkkaConfigurationBuilder builder, EtcdLeaseOptions? options = null)
    {
        (options ?? new EtcdLeaseOptions()).Apply(builder);
        return builder;
    }

    /// <summary>Makes the store the default Akka.Discovery method, and keeps this instance registered while it runs.</summary>
    /// <param name="builder">The actor system's configuration, which also needs <c>WithEtcd</c>.</param>
    /// <param name="configure">Sets what to register. By default that is the contact point that Cluster Bootstrap looks for.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">An option is invalid; the message names it.</exception>
    public static AkkaConfigurationBuilder WithEtcdDiscovery(this AkkaConfigurationBuilder builder, Action<EtcdDiscoveryOptions>? configure = null)
    {
        var options = new EtcdDiscoveryOptions();
        configure?.Invoke(options);
        return builder.WithEtcdDiscovery(options);
    }

    /// <summary>Like the overload with a callback, for existing options, such as those of <c>IOptions</c>.</summary>
    [OverloadResolutionPriority(-1)] // A literal null must still mean "no callback".
    public static AkkaConfigurationBuilder WithEtcdDiscovery(
        this AkkaConfigurationBuilder builder, EtcdDiscoveryOptions options)
    {
        options.Apply(builder);
        return builder;
    }
}
