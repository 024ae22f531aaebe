using ActorEtcd.Client;
using ActorEtcd.Host.Member.Embedding;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Hosting.Logging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>
/// The store of <c>services.AddEtcd(options)</c>, in an actor system that the application does not see. It starts when it is first
/// resolved, at the latest before the hosted services, and stops after them or with the service provider.
/// </summary>
internal sealed class EtcdService : IHostedLifecycleService, IHealthCheck, IAsyncDisposable, IDisposable
{
    private readonly IServiceProvider _services;
    private readonly ActorSystem _system;

    /// <param name="overrides">The test kit's settings, which take precedence over the application's.</param>
    public EtcdService(IServiceProvider services, Akka.Configuration.Config? overrides = null, EmbeddedNodeSetup? node = null)
    {
        _services = services;
        var loggers = services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loggers = ["{{typeof(LoggerFactoryLogger).AssemblyQualifiedName}}"]
              loglevel = {{(loggers.CreateLogger<ActorSystem>().IsEnabled(LogLevel.Debug) ? "DEBUG" : "INFO")}}
              stdout-loglevel = OFF
              log-dead-letters = off
              coordinated-shutdown.run-by-clr-shutdown-hook = off
            }
            """).WithFallback(services.GetRequiredService<IOptions<EtcdOptions>>().Value.ToHocon());
        var setup = BootstrapSetup.Create().WithConfig(overrides?.WithFallback(config) ?? config)
            .And(new LoggerFactorySetup(loggers))
            .And(node ?? new EmbeddedNodeSetup());
        _system = ActorSystem.Create("etcd", setup);
        try
        {
            Etcd = Etcd.Get(_system);
            EtcdStartup.Check(_system);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public Etcd Etcd { get; }

    public ActorSystem System => _system;

    /// <summary>Must run before two stores collide over the name of the health check, a port or a directory, which would hide the cause.</summary>
    public static void RefuseSecondStore(IServiceProvider services)
    {
        if (services.GetService<AkkaConfigurationBuilder>()?.Configuration is { HasValue: true, Value: var config } && EtcdHosting.HasStore(config))
        {
            throw new ConfigurationException("WithEtcd (or akka.etcd in HOCON) and AddEtcd with options configure two stores; call AddEtcd() without options");
        }
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        => Task.FromResult(EtcdHosting.Check(Etcd.Health));

    public Task StartingAsync(CancellationToken cancellationToken)
        => EtcdStartup.LoadConfigurationAsync(_system, _services.GetService).Observed().WaitAsync(cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => TerminateAsync();

    public ValueTask DisposeAsync() => new(TerminateAsync());

    public void Dispose() => TerminateAsync().GetAwaiter().GetResult();

    // Off the caller's synchronization context, which Dispose blocks.
    private Task TerminateAsync() => Task.Run(_system.Terminate);
}
