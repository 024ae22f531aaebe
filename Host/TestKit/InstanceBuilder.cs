using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Api.Workers;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting.Injection;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorEtcd.TestKit;

/// <summary>Builds an instance's host, and moves the store that its application configures into the cluster.</summary>
/// <param name="store">The instance's directory and peers, or its endpoints.</param>
internal sealed class InstanceBuilder(
    EtcdMember instance, EtcdClusterOptions cluster, EtcdOptions store, EmbeddedNodeSetup node, MemberLinksSetup links)
{
    /// <summary>A killed instance must not leave its Akka cluster.</summary>
    private const string AbruptEnd = "akka.coordinated-shutdown.run-by-actor-system-terminate = off";

    /// <summary>Clears the settings with which a test would reach the application's real data and servers.</summary>
    private const string Unplaced = """
        akka.etcd {
          data-directory = "", wal-directory = "", endpoints = "", backup.url = "", backup.key-file = ""
          listen-peer-urls = "", client-urls = "", advertise-client-urls = ""
          initial-cluster-state = new, force-new-cluster = off
          arbiter = "", arbiter-cacert = "", arbiter-cert = "", arbiter-key = ""
          arbiter-user = "", arbiter-password-file = ""
          remote { ca-file = "", cert-file = "", key-file = "", user = "", password = "", sync-endpoints = off }
        }
        """;

    private const string SystemName = "test";

    /// <summary>
    /// Defaults that the application can override: no logging, which would be full of lost connections, and fast reconnects.
    /// </summary>
    private static readonly Config Defaults = ConfigurationFactory.ParseString($$"""
        akka {
          actor.default-dispatcher.executor = "{{typeof(PausableExecutorConfigurator).FullName}}, ActorEtcd.TestKit"
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          remote.retry-gate-closed-for = 200ms
        }
        """);

    private static readonly Config FaultyLinks = ConfigurationFactory.ParseString($$"""
        akka.remote {
          etcd.applied-adapters = [{{LinkAdapter.Name}}]
          adapters.{{LinkAdapter.Name}} = "{{typeof(LinkAdapter).FullName}},{{typeof(LinkAdapter).Assembly.GetName().Name}}"
        }
        """);

    public IHost Build()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services;
        cluster.ConfigureHost?.Invoke(builder, instance);
        var crashes = new CrashLog();
        services.AddSingleton(crashes).AddSingleton<IHostLifetime>(new TestLifetime());
        builder.Logging.AddProvider(crashes).AddFilter<CrashLog>(CrashLog.Category, LogLevel.Critical);
        services.AddSingleton(new HostContext { IsInTestKit = true });
        var isPlain = HasPlainStore(services);
        RedirectKeyedStores(services);
        if (isPlain)
        {
            node.Edit = WithoutListenerFlags;
            var overrides = FaultyLinks.WithFallback(store.ToHocon()).WithFallback(Unplaced);
            services.AddEtcd(static _ => { })
                .AddSingleton<IPlainStore>(provider => new EtcdService(provider, overrides, node));

            // A test has no connection string, and WithEtcd refuses options without endpoints.
            services.PostConfigure<EtcdOptions>(static options =>
                options.Endpoints ??= options.ConnectionName is null ? null : "unix:///replaced-by-the-test-kit");
        }

        var own = services.LastOrDefault(static service => service.ServiceType == typeof(AkkaConfigurationBuilder));
        if (own?.ImplementationFactory is { } create)
        {
            services[services.IndexOf(own)] = ServiceDescriptor.Singleton(
                provider => Configure((AkkaConfigurationBuilder)create(provider), provider, isPlain));
        }
        else if (!isPlain || cluster.ConfigureAkka is not null || cluster.IncludeRemoting)
        {
            // The actors start before the application's hosted services.
            var hosted = services.Where(static service => service.ServiceType == typeof(IHostedService)).ToList();
            services.AddAkka(SystemName, (akka, provider) => Configure(akka, provider, isPlain));
            hosted.ForEach(service => services.Remove(service));
            hosted.ForEach(services.Add);
        }

        return builder.Build();
    }

    // They would otherwise reach the application's real data and servers.
    private static void RedirectKeyedStores(IServiceCollection services)
    {
        var keyed = services.Where(static added => added.ServiceType == typeof(IPlainStore) && added.IsKeyedService);
        foreach (var added in keyed.ToList())
        {
            services.Remove(added);
            services.AddEtcd()
                .AddKeyedSingleton<Etcd>(added.ServiceKey, static (root, _) => root.GetRequiredService<Etcd>());
        }
    }

    // They name certificates, and ports that the instances cannot share.
    private static Config WithoutListenerFlags(Config section)
    {
        var kept = new HoconObject();
        foreach (var (key, value) in section.Root.GetObject().Items)
        {
            if (key is not ("security" or "server"))
            {
                kept.Items[key] = value;
            }
        }

        var root = new HoconValue();
        root.AppendValue(kept);
        return new Config(new HoconRoot(root));
    }

    private bool HasPlainStore(IServiceCollection services)
    {
        var usesAkka = Has<AkkaConfigurationBuilder>() || cluster.ConfigureAkka is not null;
        var hasOptions = StoreRegistration.Has(services, key: null) && Has<IConfigureOptions<EtcdOptions>>();
        return Has<StoreRegistration.PlainRequest>() || (hasOptions && !usesAkka);

        bool Has<T>() => services.Any(static service => service.ServiceType == typeof(T));
    }

    private AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka, IServiceProvider services, bool isPlain)
    {
        cluster.ConfigureAkka?.Invoke(akka, instance);
        if (cluster.IncludeRemoting)
        {
            RemotingAdapter.AddTo(akka);
        }

        akka.AddSetup(links).AddHocon(Defaults, HoconAddMode.Append).AddHocon(AbruptEnd, HoconAddMode.Prepend);
        if (isPlain)
        {
            if (!EtcdHosting.IsClientLike(akka.Configuration.Value, StoreRegistration.OptionsOf(services, key: null)))
            {
                return akka;
            }

            services.GetRequiredService<StoreRegistration.PlainRequest>().IsWithdrawn = true;
        }

        if (EtcdHosting.HasStore(akka.Configuration.Value))
        {
            node.Edit = WithoutListenerFlags;
            akka.AddHocon(Unplaced, HoconAddMode.Prepend);
        }

        return akka.AddSetup(node).AddHocon(FaultyLinks, HoconAddMode.Prepend).WithEtcd(store);
    }

    /// <summary>The default lifetime would take Ctrl+C and SIGTERM from the test's process.</summary>
    private sealed class TestLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
