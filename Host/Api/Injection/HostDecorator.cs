using ActorEtcd.Host.Api.Configuration;
using ActorEtcd.Host.Api.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Host.Api.Injection;

/// <summary>
/// Sees the start and the stop before any hosted service does. An <see cref="IHostLifetime"/> cannot serve for that,
/// because systemd, Windows services and the test server each replace it.
/// </summary>
internal sealed class HostDecorator(IHost inner) : IHost, IAsyncDisposable
{
    // WebApplicationFactory may stop a host whose services are already disposed.
    private readonly HostContext? _context = inner.Services.GetService<HostContext>();

    public IServiceProvider Services => inner.Services;

    public static void AddTo(IServiceCollection services)
    {
        var host = services.LastOrDefault(static service => service.ServiceType == typeof(IHost));
        if (host?.ImplementationFactory is { } create and not Func<IServiceProvider, HostDecorator>)
        {
            services[services.IndexOf(host)]
                = ServiceDescriptor.Singleton<IHost, HostDecorator>(root => Decorate(root, create));
        }
    }

    public Task StartAsync(CancellationToken cancellationToken = default)
        => Services.GetService<ConfigurationMonitor>() is { HasUnloadedSource: true } configuration
            ? configuration.StartHostAsync(inner, cancellationToken)
            : inner.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken = default)
    {
        _context?.BeginStop();
        return inner.StopAsync(cancellationToken);
    }

    public void Dispose() => inner.Dispose();

    public ValueTask DisposeAsync()
    {
        if (inner is IAsyncDisposable disposable)
        {
            return disposable.DisposeAsync();
        }

        inner.Dispose();
        return default;
    }

    private static HostDecorator Decorate(IServiceProvider root, Func<IServiceProvider, object> create)
    {
        // What the host reads while it is created, such as the levels of its loggers, follows a reload.
        var configuration = root.GetService<IConfiguration>();
        foreach (var provider in EtcdConfigurationProvider.In(configuration))
        {
            provider.BuilderReads?.End(configuration!);
        }

        var built = (IHost)create(root);
        built.Services.GetService<ConfigurationMonitor>()?.NoteEarlyReads();
        return new HostDecorator(built);
    }
}
