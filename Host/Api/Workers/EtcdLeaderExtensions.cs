using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Api.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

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
        HostContext.AddTo(services);
        var optionsOf = SharedOptionsFactory<EtcdLeaderOptions>.AddTo(services, name, configure);
        services.AddOptions<EtcdLeaderOptions>(name)
            .Validate(static options => TimeToLiveOption.IsValid(options.TimeToLive), Invalid(TimeToLiveOption.Rule))
            .Validate(static options => options.Prefix is not null, Invalid("Prefix must not be null"));
        var workerKey = new object();
        return services.AddKeyedScoped<IEtcdLeaderWorker, TWorker>(workerKey).AddSingleton<IHostedService>(provider =>
        {
            var options = optionsOf(provider);
            var election = KeyNames.Queue(options.Prefix, name);
            return provider.GetRequiredService<HostContext>().Elections.Add(election)
                ? new LeaderService(provider, provider.GetRequiredService<IEtcd>(), workerKey, election, options)
                : throw new InvalidOperationException($"'{name}' already has a worker; give each worker its own name");
        });

        string Invalid(string problem) => $"the election '{name}': {nameof(EtcdLeaderOptions)}.{problem}";
    }
}
