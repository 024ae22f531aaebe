using System.Net;
using ActorEtcd.Client;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Http.Dsl;
using Akka.Management;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using Akka.Remote.Hosting;
using Ceen.Httpd;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Samples.BoxOffice;

/// <summary>The application, the same on members and on client-only instances. The program or the test kit adds <c>WithEtcd</c>.</summary>
public static class BoxOfficeHosting
{
    private const string Loopback = "127.0.0.1";

    /// <summary>
    /// Short times, so that there is little to wait for. Keep stable-after at least as long as the lease's TTL: the resolver keeps its
    /// lease after a decision, and if that instance fails next, the others down themselves unless the lease has expired.
    /// </summary>
    private const string Times = """
        akka.cluster {
          down-removal-margin = 1s
          split-brain-resolver.stable-after = 5s
        }
        akka.management.cluster.bootstrap {
          contact-point-discovery { stable-margin = 1s, exponential-backoff-max = 2s }
          contact-point.probe-interval = 1s
        }
        """;

    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(5);

    public static void AddBoxOffice(this IHostApplicationBuilder host)
    {
        // After a full stop, the first member waits here for a quorum.
        host.Configuration.AddEtcd(BoxOfficeOptions.Prefix, static source => source.LoadTimeout = TimeSpan.FromMinutes(10));
        host.Services.AddEtcd().Configure<BoxOfficeOptions>(host.Configuration);
    }

    /// <param name="akka">The actor system's configuration.</param>
    /// <param name="name">The name of this instance.</param>
    /// <param name="managementPort">The port at which the others ask this instance for the cluster's seed nodes.</param>
    /// <param name="instances">How many instances must have found each other before they form a new Akka cluster.</param>
    public static AkkaConfigurationBuilder WithBoxOffice(this AkkaConfigurationBuilder akka, string name, int managementPort, int instances)
    {
        var lease = new EtcdLeaseOptions { HeartbeatTimeout = TimeToLive };
        return akka
            .AddHocon(Times, HoconAddMode.Prepend)
            .WithRemoting(Loopback, port: 0)
            .WithClustering()

            // There are no seed nodes: each instance registers in the store, and finds the others there.
            .WithAkkaManagement(Loopback, managementPort, Loopback, managementPort)
            .WithClusterBootstrap(requiredContactPoints: instances, autoStart: false)

            // The side of a partition that has the store's quorum survives.
            .WithEtcdClustering(cluster => (cluster.Lease, cluster.Discovery.TimeToLive) = (lease, TimeToLive))
            .WithEtcdPersistence()
            .WithShardRegion<Show>(
                "shows",
                static (_, _, services) => show => services.Props<Show>(show),
                HashCodeMessageExtractor.Create(maxNumberOfShards: 50, static message => (message as IShowCommand)?.Show),
                new ShardOptions
                {
                    // Without the lease, a partitioned instance would run its shows until it has downed itself.
                    StateStoreMode = StateStoreMode.DData,
                    LeaseImplementation = lease,
                    LeaseRetryInterval = lease.RetryInterval,
                })
            .WithSingleton<Reporter>(
                Reporter.Name,
                (_, _, services) => services.Props<Reporter>(name),
                new ClusterSingletonOptions { LeaseImplementation = lease, LeaseRetryInterval = lease.RetryInterval },
                createProxyToo: false)

            // Start-up tasks run after the configuration was loaded, so this instance never sells at a default price.
            .AddStartup((system, _) => BootstrapAsync(system, managementPort));
    }

    // Akka.Management's own listener fails with Ceen.Httpd 0.9.10, and would outlive an instance that the test kit kills.
    private static Task BootstrapAsync(ActorSystem system, int port)
    {
        var stop = new CancellationTokenSource();
        var routes = new ServerConfig { Router = new AkkaRouter(system, AkkaManagement.Get(system).Routes()) };
        var listening = HttpServer.ListenAsync(new IPEndPoint(IPAddress.Loopback, port), false, routes, stop.Token);
        _ = system.WhenTerminated.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
        return listening.IsFaulted ? listening : ClusterBootstrap.Get(system).Start();
    }
}
