using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Host.DistributedLock;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Connects the store's locks to the library DistributedLock.</summary>
public static class EtcdDistributedLockExtensions
{
    /// <summary>Registers an <see cref="IDistributedLockProvider"/>, which takes any string as a name.</summary>
    /// <param name="services">The application's services, which also need <c>AddEtcd</c>.</param>
    /// <param name="configure">Sets the prefix and the TTL.</param>
    public static IServiceCollection AddEtcdDistributedLocks(
        this IServiceCollection services, Action<EtcdDistributedLockOptions>? configure = null)
    {
        const string Type = nameof(EtcdDistributedLockOptions);
        HostContext.AddTo(services);
        var optionsOf = SharedOptionsFactory<EtcdDistributedLockOptions>
            .AddTo(services, Options.DefaultName, configure);
        services.AddOptions<EtcdDistributedLockOptions>()
            .Validate(static options => TimeToLiveOption.IsValid(options.TimeToLive), $"{Type}.{TimeToLiveOption.Rule}")
            .Validate(static options => options.Prefix is not null, $"{Type}.Prefix must not be null")
            .ValidateOnStart();
        return services.AddSingleton<IDistributedLockProvider>(root =>
        {
            var options = optionsOf(root);
            return new Provider(root.GetRequiredService<IEtcd>(), options, root.GetRequiredService<HostContext>().Time);
        });
    }

    private sealed class Provider(IEtcd etcd, EtcdDistributedLockOptions options, TimeProvider time)
        : IDistributedLockProvider
    {
        public IDistributedLock CreateLock(string name)
        {
            ArgumentNullException.ThrowIfNull(name);
            return new NamedLock(etcd, name, KeyNames.Queue(options.Prefix, name), options.TimeToLive, time);
        }
    }
}
