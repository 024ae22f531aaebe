using ActorEtcd.Client;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Gives the application's loggers and store to its configuration sources, and reports their health.</summary>
internal sealed class ConfigurationMonitor(IServiceProvider services) : IHostedService, IHealthCheck
{
    public const string HealthCheckName = "etcd-configuration";

    private const string ConsoleLifetime = "Microsoft.Extensions.Hosting.Internal.ConsoleLifetime";

    private IEnumerable<EtcdConfigurationProvider> Providers
        => EtcdStartup.ProvidersOf(services.GetService<IConfiguration>());

    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(ConfigurationMonitor)))
        {
            return;
        }

        services.AddSingleton<ConfigurationMonitor>();
        StoreRegistration.AddFirst(services, static root => root.GetRequiredService<ConfigurationMonitor>().Load());

        // Other lifetimes stay as they are, because applications cast them, as for a Windows service's exit code.
        var lifetime = services.LastOrDefault(static service => service.ServiceType == typeof(IHostLifetime));
        if (lifetime?.ImplementationType is { FullName: ConsoleLifetime } console)
        {
            services.AddSingleton(console);
            services[services.IndexOf(lifetime)] = ServiceDescriptor.Singleton<IHostLifetime>(
                root => new LoadingLifetime((IHostLifetime)root.GetRequiredService(console), root));
        }

        // All instances have the same problem, and can serve with their last values.
        services.Configure<EtcdHealthCheckOptions>(
            HealthCheckName, static check => check.FailureStatus ??= HealthStatus.Degraded);
        services.AddOptions<HealthCheckServiceOptions>().Configure<IOptionsMonitor<EtcdHealthCheckOptions>>(
            static (health, checks) => checks.Get(HealthCheckName)
                .AddTo(health, HealthCheckName, static root => root.GetRequiredService<ConfigurationMonitor>()));
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var problems = string.Join("; ", Providers.Select(static provider => provider.Problem).OfType<string>());
        return Task.FromResult(
            problems is "" ? HealthCheckResult.Healthy() : new(context.Registration.FailureStatus, problems));
    }

    // The host creates all hosted services before it starts one, and an IOptions that a constructor reads would keep
    // its defaults for good. So this blocks, unless the lifetime has loaded the values.
    private ConfigurationMonitor Load()
    {
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        LoadAsync(stopping).GetAwaiter().GetResult();
        return this;
    }

    public Task LoadAsync(CancellationToken cancellationToken)
    {
        _ = StoreRegistration.PlainOf(services);
        var loggers = services.GetService<ILoggerFactory>();
        return Task.WhenAll(Providers.Select(provider => provider.AttachAsync(Store, loggers)))
            .Observed().WaitAsync(cancellationToken);
    }

    private IEtcd Store() => services.GetService<IEtcd>() ?? throw new ConfigurationException(
        $"the configuration has no store: set {nameof(EtcdConfigurationSource)}.Endpoints, or call Services.AddEtcd");

    /// <summary>The lifetime is all that the host awaits before it creates the hosted services.</summary>
    private sealed class LoadingLifetime(IHostLifetime inner, IServiceProvider root) : IHostLifetime
    {
        public async Task WaitForStartAsync(CancellationToken cancellationToken)
        {
            await inner.WaitForStartAsync(cancellationToken).ConfigureAwait(false);
            await root.GetRequiredService<ConfigurationMonitor>().LoadAsync(cancellationToken).ConfigureAwait(false);
        }

        public Task StopAsync(CancellationToken cancellationToken) => inner.StopAsync(cancellationToken);
    }
}
