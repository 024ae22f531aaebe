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

    // The host creates all hosted services before it starts one. Without blocking here, an IOptions that one of their
    // constructors reads would keep its defaults for good.
    private ConfigurationMonitor Load()
    {
        _ = StoreRegistration.PlainOf(services);
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        Task.WhenAll(Providers.Select(provider => provider.AttachAsync(Store, services.GetService<ILoggerFactory>())))
            .Observed().WaitAsync(stopping).GetAwaiter().GetResult();
        return this;
    }

    private IEtcd Store() => services.GetService<IEtcd>() ?? throw new ConfigurationException(
        $"the configuration has no store: set {nameof(EtcdConfigurationSource)}.Endpoints, or call Services.AddEtcd");
}
