using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Member.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Adds hosted services that run on one instance at a time.</summary>
public static class EtcdLeaderExtensions
{
    /// <summary>Campaigns while the host runs, through outages, and runs a new worker in each term.</summary>
    /// <param name="services">The application's services, which also need <c>AddEtcd</c>.</param>
    /// <param name="name">The name of the election and of its options, which is the same on all instances.</param>
    /// <param name="configure">Sets the TTL and other options.</param>
    public static IServiceCollection AddEtcdLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TWorker>(
        this IServiceCollection services, string name, Action<EtcdLeaderOptions>? configure = null)
        where TWorker : class, IEtcdLeaderWorker
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (services.Any(added => added.ServiceType == typeof(IEtcdLeaderWorker) && Equals(added.ServiceKey, name)))
        {
            throw new ArgumentException($"'{name}' already has a worker; give each worker its own name", nameof(name));
        }

        HostContext.AddTo(services);
        SharedOptionsFactory<EtcdLeaderOptions>.AddTo(services, name, configure)
            .Validate(static options => options.TimeToLive > TimeSpan.Zero, Invalid("TimeToLive must be above zero"))
            .Validate(static options => options.Prefix is not null, Invalid("Prefix must not be null"));
        return services.AddKeyedScoped<IEtcdLeaderWorker, TWorker>(name).AddSingleton<IHostedService>(provider =>
        {
            var options = provider.GetRequiredService<IOptionsMonitor<EtcdLeaderOptions>>().Get(name);
            var election = KeyNames.Queue(options.Prefix, name);
            return new LeaderService(provider, provider.GetRequiredService<IEtcd>(), name, election, options);
        });

        string Invalid(string problem) => $"the election '{name}': {nameof(EtcdLeaderOptions)}.{problem}";
    }
}
