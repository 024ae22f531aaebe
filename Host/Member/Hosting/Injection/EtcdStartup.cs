using ActorEtcd.Client;
using ActorEtcd.Host.Api.Configuration;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Persistence.Files;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Host.Member.Hosting.Injection;

/// <summary>When the host starts, checks the settings and loads the configuration from the store.</summary>
internal static class EtcdStartup
{
    public static AkkaConfigurationBuilder WithEtcdStartup(this AkkaConfigurationBuilder builder) => builder.StartActors(StartAsync);

    public static void Check(ActorSystem system)
    {
        CheckKeys(system.Settings.Config, "akka.etcd");
        CheckKeys(system.Settings.Config, "akka.etcd.remote");
        CheckNode(system);
        CheckLease(system.Settings.Config);
    }

    private static Task StartAsync(ActorSystem system, IActorRegistry registry, IDependencyResolver services)
    {
        Check(system);
        var etcd = Etcd.Get(system).StopWith(services.GetService<IHostApplicationLifetime>());
        return EtcdConfigurationProvider.LoadAllAsync(etcd, services.GetService);
    }

    // A misspelled key would leave its setting at the default. Sections are not checked: applications define their own for leases.
    private static void CheckKeys(Akka.Configuration.Config config, string section)
    {
        var known = EtcdConfig.Default().GetConfig(section);
        foreach (var (key, value) in config.GetConfig(section).AsEnumerable())
        {
            if (!value.IsObject() && known.Root.GetChildObject(key) is null)
            {
                throw new ConfigurationException($"{section}.{key} is not a setting; reference.conf lists them");
            }
        }
    }

    private static void CheckNode(ActorSystem system)
    {
        var etcd = EmbeddedSettings.SectionOf(system.Settings.Config);
        if (EmbeddedSettings.Text(etcd, "data-directory").Length == 0)
        {
            return;
        }

        try
        {
            // Akka creates an extension once, and throws the same exception again if that failed.
            EmbeddedMember.Get(system);
        }
        catch (DirectoryLockedException locked)
        {
            throw new ConfigurationException(
                $"another instance is using {locked.Directory}; stop it, or give this one its own "
                + "akka.etcd.data-directory",
                locked);
        }
        catch (Exception failure) when (failure is not ConfigurationException)
        {
            // The node has reported it. The application runs without its node, as after a later failure.
        }
    }

    // Akka reads these settings when an actor first asks for a lease, and then only that actor fails.
    private static void CheckLease(Akka.Configuration.Config config)
    {
        var lease = config.GetConfig(EtcdLeaseOptions.Path)
            .SafeWithFallback(config.GetConfig("akka.coordination.lease"))
            .SafeWithFallback(LeaseProvider.DefaultConfig().GetConfig("akka.coordination.lease"));
        foreach (var key in new[] { "heartbeat-timeout", "lease-operation-timeout" })
        {
            Check(key, () => ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(lease.GetTimeSpan(key), TimeSpan.Zero, key));
        }

        Check("heartbeat-interval", () => TimeoutSettings.Create(lease));

        static void Check(string key, Action read)
        {
            try
            {
                read();
            }
            catch (Exception invalid) when (invalid is ArgumentException or FormatException or OverflowException)
            {
                throw new ConfigurationException($"{EtcdLeaseOptions.Path}.{key} is invalid: {invalid.Message}", invalid);
            }
        }
    }
}
