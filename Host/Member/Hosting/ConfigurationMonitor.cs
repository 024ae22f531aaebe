using ActorEtcd.Client;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Gives the application's loggers and store to its configuration sources, and reports their health.</summary>
internal sealed class ConfigurationMonitor(IServiceProvider services) : IHostedService, IHealthCheck
{
    public const string HealthCheckName = "etcd-configuration";

    private IEnumerable<EtcdConfigurationProvider> Providers
        => EtcdStartup.ProvidersOf(services.GetService<IConfiguration>());

    public Task StartAsync(CancellationToken cancellationToken) => Task
        .WhenAll(Providers.Select(provider => provider.AttachAsync(Store, services.GetService<ILoggerFactory>())))
        .Observed().WaitAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // All instances have the same problem, and can serve with their last values.
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var problems = string.Join("; ", Providers.Select(static provider => provider.Problem).OfType<string>());
        return Task.FromResult(problems is "" ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problems));
    }

    private IEtcd Store() => services.GetService<IEtcd>() ?? throw new ConfigurationException(
        $"the configuration has no store: set {nameof(EtcdConfigurationSource)}.Endpoints, or call Services.AddEtcd");
}
