using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Host.Member.Hosting.Injection;

/// <summary>The client's package loads this class by its name.</summary>
internal sealed class ActorStores : IActorStores
{
    public IPlainStore Start(IServiceProvider services, string? key) => new EtcdService(services, key: key);

    public bool HasActorSystem(IServiceProvider services)
        => services.GetService<IServiceProviderIsService>()?.IsService(typeof(ActorSystem)) ?? true;

    public bool HasWithEtcd(IServiceProvider services)
        => services.GetService<AkkaConfigurationBuilder>() is { } akka && EtcdHosting.IsAddedTo(akka);

    public Etcd OfActorSystem(IServiceProvider services) => Etcd.Get(services.GetRequiredService<ActorSystem>())
        .StopWith(services.GetService<IHostApplicationLifetime>());

    public void RefuseSecondStore(IServiceProvider services)
    {
        // Two stores would collide over the health check's name, a port or a directory, which hides the cause.
        // Two connections to one cluster do not.
        var akka = services.GetService<AkkaConfigurationBuilder>()?.Configuration;
        if (akka is { HasValue: true, Value: var config } && EtcdHosting.HasStore(config)
            && StoreRegistration.OptionsOf(services, key: null) is var options
            && !EtcdHosting.IsClientLike(config, options))
        {
            var (call, remedy) = options.ConnectionName is null
                ? ("AddEtcd with options", "call AddEtcd() without options")
                : ("AddEtcdClient", "pass IOptions<EtcdOptions>.Value to WithEtcd, or use AddKeyedEtcdClient");
            throw new ConfigurationException(
                $"WithEtcd (or akka.etcd in HOCON) and {call} configure two stores; {remedy}");
        }
    }
}
