using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Member.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>Adds hosted services that run on one instance at a time.</summary>
public static class EtcdLeaderExtensions
{
    /// <summary>Campaigns while the host runs, through outages, and runs a new worker in each term.</summary>
    /// <param name="services">The application's services, which also need <c>AddEtcd</c>.</param>
    /// <param name="name">The name of the election, which is the same on all instances.</param>
    /// <param name="configure">Sets the TTL and other options.</param>
    public static IServiceCollection AddEtcdLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TWorker>(
        this IServiceCollection services, string name, Action<EtcdLeaderOptions>? configure = null)
        where TWorker : class, IEtcdLeaderWorker
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = new EtcdLeaderOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.TimeToLive, TimeSpan.Zero);
        var election = KeyNames.Queue(options.Prefix, name);
        if (services.Any(added => added.ServiceType == typeof(IEtcdLeaderWorker) && Equals(added.ServiceKey, election)))
        {
            throw new ArgumentException($"'{name}' already has a worker; give each worker its own name", nameof(name));
        }

        return services
            .AddKeyedScoped<IEtcdLeaderWorker, TWorker>(election)
            .AddSingleton<IHostedService>(
                provider => new LeaderService(provider, provider.GetRequiredService<IEtcd>(), election, options));
    }
}
