using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting;
using ActorEtcd.Nodes;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>The store for applications on Akka.Hosting.</summary>
public static class EtcdHosting
{
    /// <summary>The name of the health check that comes with the store.</summary>
    public const string HealthCheckName = "etcd";

    private const string OwnTransport = "akka.remote.etcd";
    private const string ProviderKey = "akka.actor.provider";
    private const string TransportsKey = "akka.remote.enabled-transports";

    /// <summary>
    /// The server's short reconnect and failure detection times, used when remoting exists only for the members. An application with
    /// its own remoting keeps its settings.
    /// </summary>
    private const string RemotingOfMembers = """
        akka.remote {
          retry-gate-closed-for = 1s
          log-remote-lifecycle-events = off
          transport-failure-detector {
            heartbeat-interval = 1s
            acceptable-heartbeat-pause = 3s
          }
        }
        """;

    /// <summary>
    /// The host terminates the actor system after the services that use it. Akka's CLR shutdown hook would do so immediately, while
    /// they still write. An application can enable it again after <c>WithEtcd</c>.
    /// </summary>
    private const string EndedByHost = "akka.coordinated-shutdown.run-by-clr-shutdown-hook = off";

    /// <summary>Starts an embedded node or a client with the actor system; <c>Etcd.Get(system)</c> returns it. See <see cref="EtcdOptions"/>.</summary>
    public static AkkaConfigurationBuilder WithEtcd(this AkkaConfigurationBuilder builder, Action<EtcdOptions> configure)
    {
        var options = new EtcdOptions();
        configure(options);
        return builder.WithEtcd(options);
    }

    /// <summary>
    /// Starts a node or a client with the actor system. A node with peers adds its own Akka.Remote transport, so call it after
    /// <c>WithRemoting</c> and <c>WithClustering</c>.
    /// </summary>
    /// <exception cref="ConfigurationException">
    /// Neither or both of the data directory and the endpoints are set, or a setting of the client is invalid.
    /// </exception>
    public static AkkaConfigurationBuilder WithEtcd(this AkkaConfigurationBuilder builder, EtcdOptions options)
    {
        builder.AddHocon(ConfigurationFactory.ParseString(options.ToHocon()), HoconAddMode.Prepend);
        builder.AddHocon(ConfigurationFactory.ParseString(EndedByHost), HoconAddMode.Prepend);
        var section = EmbeddedSettings.SectionOf(builder.Configuration.Value);
        var isRemote = RemoteSettings.Read(section) is not null;
        if (!isRemote && string.IsNullOrWhiteSpace(section.GetString("data-directory")))
        {
            throw new ConfigurationException(RemoteSettings.NeitherIsSet);
        }

        if (!isRemote && options.HasPeers)
        {
            AddTransport(builder);
        }

        // A cluster starts before the extensions, and its resolver may ask for a lease at once.
        return builder
            .AddHocon(EtcdConfig.Default(), HoconAddMode.Append)
            .WithExtension<EtcdExtension>()
            .WithEtcdStartup()
            .WithHealthCheck(HealthCheckName, static (system, _, _) => Task.FromResult(Check(Etcd.Get(system).Health)));
    }

    private static HealthCheckResult Check(EtcdHealth health)
        => health.IsHealthy ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(health.Reason);

    private static void AddTransport(AkkaConfigurationBuilder builder)
    {
        var isRemote = builder.ActorRefProvider.HasValue && builder.ActorRefProvider.Value is not ProviderSelection.Local;
        var config = builder.Configuration.HasValue ? builder.Configuration.Value : Config.Empty;
        isRemote |= config.GetString(ProviderKey, "local") is not ("local" or "Akka.Actor.LocalActorRefProvider");
        var transports = isRemote ? config.GetStringList(TransportsKey, ["akka.remote.dot-netty.tcp"]) : [];
        var all = string.Join(", ", transports.Where(static name => name != OwnTransport).Append(OwnTransport).Select(static name => $"\"{name}\""));
        builder.AddHocon(
            ConfigurationFactory.ParseString($$"""
                akka.remote {
                  enabled-transports = [{{all}}]
                  etcd.transport-class = "ActorEtcd.Persistence.Transport.PeerTransport, ActorEtcd.Member"
                }
                """),
            HoconAddMode.Prepend);

        // Remoting starts only after the data directory was inspected or converted and the peers were asked.
        builder.AddHocon(ConfigurationFactory.ParseString("akka.remote.startup-timeout = 10m"), HoconAddMode.Append);
        if (!isRemote)
        {
            builder.AddHocon(ConfigurationFactory.ParseString(RemotingOfMembers), HoconAddMode.Append);
            builder.WithActorRefProvider(ProviderSelection.Remote.Instance);
            builder.AddStartup((system, _) => CheckAlone(builder));
        }
    }

    // Remoting configured after WithEtcd would have only the peer transport, leaving the application unreachable.
    private static void CheckAlone(AkkaConfigurationBuilder builder)
    {
        var config = builder.Configuration.Value;
        if (builder.ActorRefProvider.Value is not ProviderSelection.Remote || config.HasPath("akka.remote.dot-netty.tcp"))
        {
            throw new ConfigurationException($"call {nameof(WithEtcd)} after WithRemoting and WithClustering; otherwise it would replace their transport");
        }
    }
}
