using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Config;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>Gives the application's loggers and store to its configuration sources, and reports their health.</summary>
internal sealed class ConfigurationMonitor(IServiceProvider services)
    : IHostedService, IAsyncStartupValidator, IHealthCheck, IOptionsFactory<EtcdConfigurationSource>
{
    public const string HealthCheckName = "etcd-configuration";

    private CancellationToken _startAborted;
    private bool _isLoaded;

    public bool HasUnloadedSource => Providers.Any(static provider => !provider.IsStarted);

    // xUnit also sets a context, but on background threads.
    private static bool IsUiThread => Thread.CurrentThread.GetApartmentState() == ApartmentState.STA
        || (SynchronizationContext.Current is not null && !Thread.CurrentThread.IsBackground);

    private IEnumerable<EtcdConfigurationProvider> Providers
        => EtcdConfigurationProvider.In(services.GetService<IConfiguration>());

    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(ConfigurationMonitor)))
        {
            return;
        }

        services.AddSingleton<ConfigurationMonitor>();
        StoreRegistration.AddFirst(services, static root => root.GetRequiredService<ConfigurationMonitor>().Load());
        services.AddSingleton<IAsyncStartupValidator>(
            static root => root.GetRequiredService<ConfigurationMonitor>().Load());
        services.AddSingleton<IOptionsFactory<EtcdConfigurationSource>>(
            static root => root.GetRequiredService<ConfigurationMonitor>());
        HostDecorator.AddTo(services);
        MakeOptionsRenewable(services);

        // All instances have the same problem, and can serve with their last values.
        services.Configure<EtcdHealthCheckOptions>(
            HealthCheckName, static check => check.FailureStatus ??= HealthStatus.Degraded);
        services.AddOptions<HealthCheckServiceOptions>().Configure<IOptionsMonitor<EtcdHealthCheckOptions>>(
            static (health, checks) => checks.Get(HealthCheckName)
                .AddTo(health, HealthCheckName, static root => root.GetRequiredService<ConfigurationMonitor>()));
    }

    public void NoteEarlyReads()
        => Providers.ToList().ForEach(provider => provider.NoteEarlyReads(services.GetService<IConfiguration>()!));

    public Task ValidateAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        var problems = string.Join("; ", Providers.Select(static provider => provider.Problem).OfType<string>());
        return Task.FromResult(
            problems is "" ? HealthCheckResult.Healthy() : new(context.Registration.FailureStatus, problems));
    }

    /// <summary>The source with this prefix, or the first one for options without a name.</summary>
    public EtcdConfigurationSource Create(string name)
    {
        var named = Providers.FirstOrDefault(provider => name == Options.DefaultName || provider.Name == name);
        return named?.Configure(services) ?? throw new InvalidOperationException(
            $"no configuration source has the prefix '{name}'; spell it as in the call of AddEtcdConfiguration");
    }

    /// <summary>Gives <see cref="Load"/> a thread to block, and the start's token and timeout.</summary>
    public async Task StartHostAsync(IHost host, CancellationToken cancellationToken)
    {
        using var aborted = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        aborted.CancelAfter(StartupTimeout() ?? Timeout.InfiniteTimeSpan);
        _startAborted = aborted.Token;
        if (IsUiThread)
        {
            // A hosted service that creates a window would throw on any other thread.
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        // Members that one thread starts would otherwise wait for each other's quorum.
        await Task.Factory.StartNew(
            () => host.StartAsync(cancellationToken),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap().ConfigureAwait(false);
    }

    // An implementation of the application's own stays.
    private static void MakeOptionsRenewable(IServiceCollection services)
    {
        var options = services.AddOptions()
            .Last(static service => service.ServiceType == typeof(IOptions<>) && !service.IsKeyedService);
        if (options is { Lifetime: ServiceLifetime.Singleton, ImplementationType: { IsPublic: false } type }
            && type.Assembly == typeof(IOptions<>).Assembly)
        {
            services[services.IndexOf(options)]
                = ServiceDescriptor.Singleton(typeof(IOptions<>), typeof(RenewableOptions<>));
        }
    }

    // The host creates all validators before it runs one, and then the hosted services likewise. An IOptions that they
    // read would keep its defaults for good. So this runs as they are created, where nothing can be awaited.
    private ConfigurationMonitor Load()
    {
        if (_isLoaded)
        {
            return this;
        }

        foreach (var provider in Providers)
        {
            provider.Configure(services);
        }

        _ = StoreRegistration.PlainOf(services);
        var loggers = services.GetService<ILoggerFactory>();
        var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        using var aborted = CancellationTokenSource.CreateLinkedTokenSource(stopping, _startAborted);

        // Autofac holds one lock while it creates any singleton. A listener that resolves a service on another thread
        // would wait for this one, and this one for the listener.
        var unloaded = Providers.Where(static provider => !provider.IsStarted).ToList();
        unloaded.ForEach(static provider => provider.DeferReloads());
        Task.WhenAll(Providers.Select(provider => provider.AttachAsync(Store, loggers)))
            .Observed().WaitAsync(aborted.Token).GetAwaiter().GetResult();
        unloaded.ForEach(static provider => provider.NoteRepeatedReads());
        unloaded.ForEach(static provider => provider.ResumeReloads());
        unloaded.ForEach(static provider => provider.RefuseMissedSinceBuild());
        Providers.ToList().ForEach(provider => provider.WarnOfIgnoredOptions(services));
        _isLoaded = true;
        return this;
    }

    // A reference would force the whole hosting package on every application. The trimmer follows constant names.
    private TimeSpan? StartupTimeout()
    {
        const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
        const string Name = $"Microsoft.Extensions.Options.IOptions`1[[{HostOptions}]], Microsoft.Extensions.Options";
        return Type.GetType(Name) is { } service && services.GetService(service) is IOptions<object> options
            ? Type.GetType(HostOptions)?.GetProperty("StartupTimeout")?.GetValue(options.Value) as TimeSpan?
            : null;
    }

    private IEtcd Store() => services.GetService<IEtcd>() ?? throw new ConfigException(
        $"the configuration has no store: set {nameof(EtcdConfigurationSource)}.Endpoints, or call Services.AddEtcd");
}
