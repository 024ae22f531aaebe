using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Host.ServiceDiscovery;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Registers and finds services, in the format of etcd's Go package <c>naming/endpoints</c>.</summary>
public static class EtcdServiceDiscoveryExtensions
{
    /// <summary>Keeps this instance registered while it listens, through outages of the store.</summary>
    /// <param name="services">The application's services, which also need <c>AddEtcd</c>.</param>
    /// <param name="name">The host name that callers use: <c>cart</c>, or <c>_admin.cart</c> for an endpoint.</param>
    /// <param name="configure">Sets the addresses and other options, which are named after the service.</param>
    public static IServiceCollection AddEtcdServiceRegistration(
        this IServiceCollection services, string name, Action<EtcdRegistrationOptions>? configure = null)
    {
        var isHost = Uri.TryCreate($"http://{name}", UriKind.Absolute, out var url)
            && url.Host.Equals(name, StringComparison.OrdinalIgnoreCase);
        if (!isHost)
        {
            throw new ArgumentException($"'{name}' cannot be the host of a URL; use a name like 'cart'", nameof(name));
        }

        var optionsOf = SharedOptionsFactory<EtcdRegistrationOptions>.AddTo(services, name, configure);
        HostContext.AddTo(services);
        HostDecorator.AddTo(services);
        return services.AddSingleton<IValidateOptions<EtcdRegistrationOptions>>(new RegistrationValidator(name))
            .AddSingleton<IHostedService>(provider =>
            {
                var options = optionsOf(provider);
                var target = KeyNames.Folder(options.Prefix) + name;
                return new Registration(provider, provider.GetRequiredService<IEtcd>(), target, options);
            });
    }

    /// <summary>Adds a provider of the registered services to Microsoft.Extensions.ServiceDiscovery.</summary>
    /// <remarks>Earlier providers take precedence, except for the one that passes every name on to DNS.</remarks>
    /// <param name="services">The application's services, which also need <c>AddEtcd</c>.</param>
    /// <param name="prefix">The prefix of the registrations. Call this method once for each prefix.</param>
    public static IServiceCollection AddEtcdServiceDiscovery(
        this IServiceCollection services, string prefix = EndpointRecord.DefaultPrefix)
    {
        HostContext.AddTo(services);
        var folder = KeyNames.Folder(prefix);
        var factory = ServiceDescriptor.Singleton<IServiceEndpointProviderFactory>(provider =>
            new EndpointProviderFactory(
                DirectoryOf(provider), provider.GetRequiredService<IOptions<ServiceDiscoveryOptions>>().Value));

        // The type is internal to its library.
        var passThrough = new ServiceCollection().AddPassThroughServiceEndpointProvider()
            .Single(added => added.ServiceType == factory.ServiceType).ImplementationType;
        services.Insert(services.TakeWhile(added => added.ImplementationType != passThrough).Count(), factory);
        return services.AddServiceDiscoveryCore()
            .AddKeyedSingleton(folder, (provider, _) => new ServiceDirectory(provider, folder))
            .AddSingleton<IHostedService>(DirectoryOf);

        ServiceDirectory DirectoryOf(IServiceProvider provider)
            => provider.GetRequiredKeyedService<ServiceDirectory>(folder);
    }
}
