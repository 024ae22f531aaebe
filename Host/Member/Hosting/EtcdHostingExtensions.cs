using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Hosting;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Connects the store to dependency injection, configuration, leases and discovery.</summary>
public static class EtcdHostingExtensions
{
    /// <summary>Registers the store of the application's actor system as <see cref="Etcd"/> and <see cref="IEtcd"/>.</summary>
    /// <remarks>
    /// An <see cref="IEtcd"/> that the application registers, before or after, takes precedence. <c>WithEtcd</c> cannot register
    /// services, because Akka.Hosting calls it after the service provider was built.
    /// </remarks>
    public static IServiceCollection AddEtcd(this IServiceCollection services)
    {
        services.TryAddSingleton(static provider => provider.GetService<EtcdService>()?.Etcd ?? Etcd.Get(provider.GetRequiredService<ActorSystem>()));
        services.TryAddSingleton<IEtcd>(static provider => provider.GetRequiredService<Etcd>());
        return services;
    }

    /// <summary>
    /// Adds an embedded node or a client to an application without Akka.NET code, as <see cref="Etcd"/> and <see cref="IEtcd"/>, with a
    /// health check. It starts before the hosted services and stops after them. Further calls configure the same store.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets the data directory or the endpoints, and other options.</param>
    public static IServiceCollection AddEtcd(this IServiceCollection services, Action<EtcdOptions> configure)
    {
        if (!services.Any(static service => service.ServiceType == typeof(EtcdService)))
        {
            services.AddSingleton(static provider => new EtcdService(provider));

            // The host starts its services in this order, and stops them in reverse.
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService, EtcdService>(static provider =>
            {
                EtcdService.RefuseSecondStore(provider);
                return provider.GetRequiredService<EtcdService>();
            }));

            // A web application reads these options before its host starts.
            services.AddOptions<HealthCheckServiceOptions>().Configure<IServiceProvider>(static (health, root) =>
            {
                EtcdService.RefuseSecondStore(root);
                health.Registrations.Add(
                    new HealthCheckRegistration(EtcdHosting.HealthCheckName, static provider => provider.GetRequiredService<EtcdService>(), failureStatus: null, tags: null));
            });
        }

        return services.Configure(configure).AddEtcd();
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

    /// <summary>
    /// Adds the keys below a prefix to the configuration, and reloads it when they change. Failures go to the
    /// application's log and to the health check <c>etcd-configuration</c>.
    /// </summary>
    /// <param name="prefix">With <c>config/</c>, the key <c>config/Shop/Tax</c> is the setting <c>Shop:Tax</c>.</param>
    /// <param name="configure">Sets the options. Without endpoints, the store is that of <c>AddEtcd</c>.</param>
    public static IHostApplicationBuilder AddEtcdConfiguration(
        this IHostApplicationBuilder builder, string prefix, Action<EtcdConfigurationSource>? configure = null)
    {
        builder.Configuration.AddEtcd(prefix, configure);
        if (!builder.Services.Any(static service => service.ServiceType == typeof(ConfigurationMonitor)))
        {
            builder.Services.AddSingleton<ConfigurationMonitor>().AddHostedService(MonitorOf);
            builder.Services.Configure<HealthCheckServiceOptions>(static health => health.Registrations.Add(
                new(ConfigurationMonitor.HealthCheckName, MonitorOf, failureStatus: null, tags: null)));
        }

        return builder;

        static ConfigurationMonitor MonitorOf(IServiceProvider root) => root.GetRequiredService<ConfigurationMonitor>();
    }

    /// <summary>
    /// Sets up the lease, discovery, and a split brain resolver that keeps the side with the store's quorum. Call it on every instance,
    /// after <c>WithClustering</c>.
    /// </summary>
    /// <param name="builder">The actor system's configuration, which also needs <c>WithEtcd</c>.</param>
    /// <param name="configure">Sets the options of the lease and of discovery.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">An option is invalid; the message names it.</exception>
    public static AkkaConfigurationBuilder WithEtcdClustering(this AkkaConfigurationBuilder builder, Action<EtcdClusteringOptions>? configure = null)
    {
        Trimming.Refuse(nameof(WithEtcdClustering));
        var options = new EtcdClusteringOptions();
        configure?.Invoke(options);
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
        options.Apply(builder);
        return builder;
    }
}
