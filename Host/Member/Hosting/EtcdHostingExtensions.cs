using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Connects the store that <c>WithEtcd</c> configures to dependency injection, configuration, leases and discovery.</summary>
public static class EtcdHostingExtensions
{
    /// <summary>Registers the store of the application's actor system as <see cref="Etcd"/> and <see cref="IEtcd"/>.</summary>
    /// <remarks>
    /// An <see cref="IEtcd"/> that the application registers, before or after, takes precedence. <c>WithEtcd</c> cannot register
    /// services, because Akka.Hosting calls it after the service provider was built.
    /// </remarks>
    public static IServiceCollection AddEtcd(this IServiceCollection services)
    {
        services.TryAddSingleton(static provider => Etcd.Get(provider.GetRequiredService<ActorSystem>()));
        services.TryAddSingleton<IEtcd>(static provider => provider.GetRequiredService<Etcd>());
        return services;
    }

    /// <summary>Adds the keys below a prefix to the configuration, and reloads it when they change.</summary>
    /// <param name="builder">The application's configuration.</param>
    /// <param name="prefix">With <c>config/</c>, the key <c>config/Shop/Currency</c> is the setting <c>Shop:Currency</c>.</param>
    /// <param name="configure">Sets the endpoints and other options. Without endpoints, the store is that of <c>WithEtcd</c>.</param>
    public static IConfigurationBuilder AddEtcd(this IConfigurationBuilder builder, string prefix, Action<EtcdConfigurationSource>? configure = null)
    {
        var source = new EtcdConfigurationSource(prefix);
        configure?.Invoke(source);
        return builder.Add(source);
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
        options.Apply(builder);
        return builder;
    }
}
