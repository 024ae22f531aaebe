using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Api.Configuration;
using ActorEtcd.Host.Config;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Api.Injection;

/// <summary>Adds stores to the services.</summary>
internal static class StoreRegistration
{
    public const string HealthCheckName = "etcd";

    private const string LogCategory = "ActorEtcd.Store";

    /// <summary>Only the finished provider shows whether the default store is plain.</summary>
    public static void AddDefault(IServiceCollection services)
    {
        services.TryAddSingleton(static provider => IsRequested(provider) || !HasActorSystem(provider)
            ? provider.GetRequiredService<IPlainStore>().Etcd
            : IActorStores.Installed!.OfActorSystem(provider));
        services.TryAddSingleton<IEtcd>(static provider => provider.GetRequiredService<Etcd>());
        if (Has(services, key: null))
        {
            return;
        }

        HostDecorator.AddTo(services);
        services.AddSingleton(static provider => Start(provider, key: null));
        AddFirst(services, static provider => new Lifetime(PlainOf(provider), provider));

        // A web application reads these options before its host starts.
        services.AddOptions<HealthCheckServiceOptions>().Configure<IServiceProvider>(static (health, root) =>
        {
            // WithEtcd adds the same check for the same cluster.
            if (IsPlain(root) && IActorStores.Installed?.HasWithEtcd(root) != true)
            {
                OptionsOf(root, key: null).HealthCheck.AddTo(
                    health, HealthCheckName, _ => new Check(root.GetRequiredService<IPlainStore>().Etcd));
            }
        });
    }

    public static void AddKeyed(IServiceCollection services, string key)
    {
        if (Has(services, key))
        {
            return;
        }

        services.AddKeyedSingleton(key, (provider, _) => Start(provider, key));
        services.TryAddKeyedSingleton<Etcd>(key, (root, _) => root.GetRequiredKeyedService<IPlainStore>(key).Etcd);
        services.TryAddKeyedSingleton<IEtcd>(key, (root, _) => root.GetRequiredKeyedService<Etcd>(key));
        AddFirst(services, provider => new Lifetime(provider.GetKeyedService<IPlainStore>(key), configured: null));
        services.AddOptions<HealthCheckServiceOptions>().Configure<IServiceProvider>((health, root) =>
            OptionsOf(root, key).HealthCheck.AddTo(
                health,
                $"{HealthCheckName}_{key}",
                _ => new Check(root.GetRequiredKeyedService<Etcd>(key))));
    }

    /// <summary>The host creates and starts its services in their order, and stops them in reverse.</summary>
    public static void AddFirst<T>(IServiceCollection services, Func<IServiceProvider, T> create)
        where T : class, IHostedService
        => services.Insert(0, ServiceDescriptor.Singleton<IHostedService, T>(create));

    public static bool Has(IServiceCollection services, string? key)
        => services.Any(service => service.ServiceType == typeof(IPlainStore) && Equals(service.ServiceKey, key));

    public static EtcdOptions OptionsOf(IServiceProvider services, string? key) => key is null
        ? services.GetRequiredService<IOptions<EtcdOptions>>().Value
        : services.GetRequiredService<IOptionsMonitor<EtcdOptions>>().Get(key);

    public static string SubjectOf(EtcdOptions options, string? key)
        => (key ?? options.ConnectionName) is { } name ? $"the store '{name}'" : "the store";

    /// <summary>Metrics and spans tell the stores apart by this name. It is valid for an actor system.</summary>
    public static string NameOf(string? key) => key is null
        ? "etcd"
        : $"etcd-{string.Concat(key.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'))}";

    public static ILogger LoggerOf(IServiceProvider services, string? key)
        => (services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance)
            .CreateLogger(key is null ? LogCategory : $"{LogCategory}.{key}");

    /// <summary>Starts the default store if it is plain, and otherwise returns null.</summary>
    public static IPlainStore? PlainOf(IServiceProvider services)
        => IsPlain(services) ? services.GetService<IPlainStore>() : null;

    private static bool IsPlain(IServiceProvider services)
    {
        if (!IsRequested(services))
        {
            // Without any options, the application may have a fake.
            return !HasActorSystem(services) && OptionsOf(services, key: null).HasLocation;
        }

        IActorStores.Installed?.RefuseSecondStore(services);
        return true;
    }

    private static bool IsRequested(IServiceProvider services)
        => services.GetService<PlainRequest>() is { IsWithdrawn: false };

    private static bool HasActorSystem(IServiceProvider services)
        => IActorStores.Installed?.HasActorSystem(services) ?? false;

    private static IPlainStore Start(IServiceProvider services, string? key)
    {
        var options = OptionsOf(services, key);
        var subject = SubjectOf(options, key);
        if (!options.HasLocation)
        {
            var endpoints = options.ConnectionName is { } name ? $"ConnectionStrings:{name}" : "EtcdOptions.Endpoints";
            throw new ConfigException(
                $"{subject} is not configured: set {endpoints} to the client URLs of a cluster, "
                + "or EtcdOptions.DataDirectory to run a node");
        }

        if (options is not { DataDirectory: null or "", Endpoints: { } urls, Settings.Count: 0 })
        {
            return IActorStores.Installed?.Start(services, key) ?? throw new ConfigException(
                $"{subject} cannot start: EtcdOptions.DataDirectory and EtcdOptions.Settings need the package "
                + "ActorEtcd; add it, or set only EtcdOptions.Endpoints and EtcdOptions.Remote");
        }

        try
        {
            var settings = RemoteSettings.Of(urls, options.Remote, static property => $"EtcdOptions.{property}");
            return new RemoteEtcd(settings, NameOf(key), LoggerOf(services, key));
        }
        catch (ConfigException invalid)
        {
            throw new ConfigException($"{subject} cannot start: {invalid.Message}");
        }
    }

    /// <summary>Marks services whose default store is plain even beside an actor system.</summary>
    public sealed class PlainRequest
    {
        /// <summary>Set by the test kit, where the services and the actor system must share one node.</summary>
        public bool IsWithdrawn { get; set; }
    }

    private sealed class Check(Etcd etcd) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
            => Task.FromResult(etcd.Health.ToResult(context.Registration.FailureStatus));
    }

    /// <param name="store">Null if an actor system or the test kit supplies the store.</param>
    /// <param name="configured">The services whose configuration sources read from this store.</param>
    private sealed class Lifetime(IPlainStore? store, IServiceProvider? configured) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => store is null || configured is null
            ? Task.CompletedTask
            : EtcdConfigurationProvider.LoadAllAsync(store.Etcd, configured.GetService)
                .Observed().WaitAsync(cancellationToken);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken)
            => store is null ? Task.CompletedTask : store.DisposeAsync().AsTask();
    }
}
