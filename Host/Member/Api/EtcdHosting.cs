using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting.Injection;
using ActorEtcd.Nodes;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>The store for applications on Akka.Hosting.</summary>
public static class EtcdHosting
{
    /// <summary>The name of the health check that comes with the store.</summary>
    public const string HealthCheckName = StoreRegistration.HealthCheckName;

    /// <summary>
    /// The host terminates the actor system after the services that use it. Akka's CLR shutdown hook would do so immediately, while
    /// they still write. An application that sets the key keeps its value.
    /// </summary>
    private const string EndedByHost = "akka.coordinated-shutdown.run-by-clr-shutdown-hook = off";

    private static readonly string[] StoreKeys = ["akka.etcd.data-directory", "akka.etcd.endpoints"];

    /// <summary>Starts an embedded node or a client with the actor system; <c>Etcd.Get(system)</c> returns it. See <see cref="EtcdOptions"/>.</summary>
    public static AkkaConfigurationBuilder WithEtcd(this AkkaConfigurationBuilder builder, Action<EtcdOptions> configure)
    {
        var options = new EtcdOptions();
        configure(options);
        return builder.WithEtcd(options);
    }

    /// <summary>Starts a node or a client with the actor system.</summary>
    /// <exception cref="ConfigurationException">
    /// Neither or both of the data directory and the endpoints are set, or a setting of the client is invalid.
    /// </exception>
    public static AkkaConfigurationBuilder WithEtcd(this AkkaConfigurationBuilder builder, EtcdOptions options)
    {
        builder.AddHocon(ConfigurationFactory.ParseString(options.ToHocon()), HoconAddMode.Prepend);
        builder.AddHocon(ConfigurationFactory.ParseString(EndedByHost), HoconAddMode.Append);
        var section = EmbeddedSettings.SectionOf(builder.Configuration.Value);
        var isRemote = RemoteHocon.Read(section) is not null;
        if (!isRemote && string.IsNullOrWhiteSpace(section.GetString("data-directory")))
        {
            throw new ConfigurationException(RemoteHocon.NeitherIsSet);
        }

        if (IsAddedTo(builder))
        {
            return builder;
        }

        if (options.HealthCheck is { IsEnabled: true } check)
        {
            builder.WithHealthCheck(HealthCheckName, new SystemCheck(), check.FailureStatus, check.Tags);
        }

        // A cluster starts before the extensions, and its resolver may ask for a lease at once.
        return builder
            .AddHocon(EtcdConfig.Default(), HoconAddMode.Append)
            .AddSetup(new Added())
            .WithExtension<EtcdExtension>()
            .WithEtcdStartup();
    }

    internal static bool IsAddedTo(AkkaConfigurationBuilder builder) => builder.Setups.OfType<Added>().Any();

    /// <summary>Whether the actor system and these options are clients with the same endpoints.</summary>
    internal static bool IsClientLike(Config config, EtcdOptions options)
        => options.Endpoints is { Length: > 0 } endpoints
            && EmbeddedSettings.SectionOf(config).GetString("endpoints") == endpoints;

    internal static bool HasStore(Config config) => StoreKeys.Any(key => config.GetString(key, string.Empty) is { Length: > 0 });

    private sealed class SystemCheck : IAkkaHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(
            AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
            => Task.FromResult(Etcd.Get(context.ActorSystem).Health.ToResult(context.Registration.FailureStatus));
    }

    /// <summary>Marks a builder that has the store, so that further calls only change its settings.</summary>
    private sealed class Added : Akka.Actor.Setup.Setup;
}
