using ActorEtcd.Host.Api.Configuration;
using ActorEtcd.Host.Api.Injection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Connects the store to dependency injection and configuration.</summary>
public static class EtcdHostingExtensions
{
    /// <summary>Registers the store of the application's actor system as <see cref="Etcd"/> and <see cref="IEtcd"/>.</summary>
    /// <remarks>
    /// Without an actor system, it adds the store that <c>IOptions&lt;EtcdOptions&gt;</c> describes.
    /// An <see cref="IEtcd"/> that the application registers, before or after, takes precedence. <c>WithEtcd</c> cannot register
    /// services, because Akka.Hosting calls it after the service provider was built.
    /// </remarks>
    public static IServiceCollection AddEtcd(this IServiceCollection services)
    {
        StoreRegistration.AddDefault(services);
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
        services.TryAddSingleton(new StoreRegistration.PlainRequest());
        return services.Configure(configure).AddEtcd();
    }

    /// <summary>Adds a further node or client, as keyed services and with the health check <c>etcd_NAME</c>.</summary>
    /// <param name="name">The key of its <see cref="IEtcd"/>, and the name of its <see cref="EtcdOptions"/>.</param>
    /// <param name="configure">Sets the data directory or the endpoints, and other options.</param>
    public static IServiceCollection AddKeyedEtcd(
        this IServiceCollection services, string name, Action<EtcdOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        StoreRegistration.AddKeyed(services, name);
        return configure is null ? services : services.Configure(name, configure);
    }

    /// <summary>Adds a client as <see cref="IEtcd"/>. An outage of its cluster only degrades the health.</summary>
    /// <param name="connectionName">
    /// <c>ConnectionStrings:NAME</c> holds the client URLs, comma-separated, and <c>ActorEtcd:NAME</c> other options.
    /// </param>
    /// <param name="configure">Overrides the configuration.</param>
    public static IHostApplicationBuilder AddEtcdClient(
        this IHostApplicationBuilder builder, string connectionName, Action<EtcdOptions>? configure = null)
    {
        builder.Services.AddEtcd(ClientOf(builder.Configuration, connectionName) + configure).AddHealthChecks();
        return builder;
    }

    /// <summary>Like <see cref="AddEtcdClient"/>, for a further cluster. The name is also the service's key.</summary>
    /// <inheritdoc cref="AddEtcdClient" path="/param"/>
    public static IHostApplicationBuilder AddKeyedEtcdClient(
        this IHostApplicationBuilder builder, string connectionName, Action<EtcdOptions>? configure = null)
    {
        var client = ClientOf(builder.Configuration, connectionName);
        builder.Services.AddKeyedEtcd(connectionName, client + configure).AddHealthChecks();
        return builder;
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
    /// <remarks>
    /// The host's start waits for the values before it creates the hosted services. Unless the callback sets endpoints
    /// or a store, the source also takes the <see cref="EtcdConfigurationSource"/> options named after its prefix.
    /// </remarks>
    /// <param name="prefix">With <c>config/</c>, the key <c>config/Shop/Tax</c> is the setting <c>Shop:Tax</c>.</param>
    /// <param name="configure">Sets the options. Without endpoints, the store is that of <c>AddEtcd</c>.</param>
    public static IHostApplicationBuilder AddEtcdConfiguration(
        this IHostApplicationBuilder builder, string prefix, Action<EtcdConfigurationSource>? configure = null)
    {
        builder.Configuration.AddEtcd(prefix, configure);
        ConfigurationMonitor.AddTo(builder.Services);
        return builder;
    }

    // Reads when the options are first needed, so that the settings of a test's host apply.
    private static Action<EtcdOptions> ClientOf(IConfiguration configuration, string connectionName)
    {
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        return options =>
        {
            // The credentials of one cluster would go to the other, and so would its data.
            if (options.ConnectionName is { } first && first != connectionName)
            {
                throw new InvalidOperationException(
                    $"AddEtcdClient was called for '{first}' and '{connectionName}'; use AddKeyedEtcdClient for one");
            }

            configuration.GetSection($"ActorEtcd:{connectionName}")
                .Bind(options, static binder => binder.ErrorOnUnknownConfiguration = true);
            options.ConnectionName = connectionName;

            // Aspire passes only the second spelling where the name of a variable cannot have a hyphen.
            options.Endpoints = configuration.GetConnectionString(connectionName)
                ?? configuration.GetConnectionString(connectionName.Replace('-', '_')) ?? options.Endpoints;
            options.HealthCheck.FailureStatus ??= HealthStatus.Degraded;
        };
    }
}
