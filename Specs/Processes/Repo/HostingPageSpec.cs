using System.Collections.Concurrent;
using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Http.Dsl;
using Akka.Management;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>Code of the pages about hosting, set-up and the API is repeated here verbatim.</summary>
public sealed class HostingPageSpec : IDisposable
{
    private readonly TempDir _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Plain_application_has_the_store()
    {
        var (builder, data) = (TestHosts.NewBuilder(), _data.Path);

        builder.Services.AddEtcd(etcd => etcd.DataDirectory = data);

        await builder.RunAsync(static async services => Assert.Equal(2, await services.GetRequiredService<IEtcd>().PutAsync("k", "v")));
    }

    [Fact]
    public async Task Decorator_sees_the_transactions_of_the_application()
    {
        var (builder, data) = (TestHosts.NewBuilder(), _data.Path);

        builder.Services.AddEtcd().AddAkka("shop", akka => akka.WithEtcd(etcd => etcd.DataDirectory = data));

        builder.Services.AddSingleton<IEtcd>(services => new AuditedEtcd(services.GetRequiredService<Etcd>()));

        await builder.RunAsync(static async services =>
        {
            var etcd = services.GetRequiredService<IEtcd>();
            await using var held = await etcd.LockAsync("report", TimeSpan.FromHours(1));
            await etcd.Transaction().IfExists(held.Key).ThenPut("k", "v").CommitAsync();

            Assert.Equal(1, Assert.IsType<AuditedEtcd>(etcd).Commits);
            Assert.Equal("v", await Etcd.Get(services.GetRequiredService<ActorSystem>()).GetAsync("k"));
        });
    }

    [Fact]
    public async Task Configuration_with_endpoints_is_there_before_the_host_is_built_and_reloads()
    {
        using var place = new Node();
        using var loggerFactory = new RecordedLog();
        await using var store = await EtcdServer.StartAsync(place.Arguments(), loggerFactory);
        await place.PutAsync("config/Shop/Currency", "EUR");
        var (builder, endpoints) = (TestHosts.NewBuilder(), place.ClientUrl);

        builder.AddEtcdConfiguration("config/", source => source.Endpoints = endpoints);
        builder.Services.Configure<ShopOptions>(builder.Configuration.GetSection("Shop"));

        await place.PutAsync("shop.json", """{"Shop":{"Name":"Tea"}}""");
        builder.AddEtcdConfiguration("shop.json", json => (json.Endpoints, json.IsJsonDocument) = (endpoints, true));

        Assert.Equal("Tea", builder.Configuration["Shop:Name"]);
        Assert.Equal("EUR", builder.Configuration["Shop:Currency"]);
        await builder.RunAsync(async services =>
        {
            var options = services.GetRequiredService<IOptionsMonitor<ShopOptions>>();
            await place.PutAsync("config/Shop/Currency", "CHF");
            await TestHosts.UntilAsync("the reload", () => options.CurrentValue.Currency == "CHF");
        });
    }

    [Fact]
    public async Task Copy_of_a_range_follows_the_store()
    {
        await using var application = Application.Start(_data);
        using var stop = new CancellationTokenSource();
        var (etcd, prices) = (application.Etcd, new ConcurrentDictionary<string, string?>());
        await etcd.PutAsync("prices/tea", "3");

        var following = FollowAsync(stop.Token);
        await TestHosts.UntilAsync("the listing", () => prices.GetValueOrDefault("prices/tea") == "3");
        await etcd.PutAsync("prices/tea", "4");
        await TestHosts.UntilAsync("the change", () => prices.GetValueOrDefault("prices/tea") == "4");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following.WaitAsync(Application.WaitTimeout));

        Source<EtcdUpdate, NotUsed> updates = etcd.ListAndWatchSource(EtcdRange.Prefix("prices/"));

        Assert.Single((await updates.RunWith(Sink.First<EtcdUpdate>(), application.System).WaitAsync(Application.WaitTimeout)).Events);

        async Task FollowAsync(CancellationToken stopping)
        {
            await foreach (var update in etcd.ListAndWatchAsync(EtcdRange.Prefix("prices/"), stopping))
            {
                if (update.IsListing)
                {
                    prices.Clear();
                }

                foreach (var change in update.Events)
                {
                    prices[change.Key.ToString()] = change.IsDelete ? null : change.Value.ToString();
                }
            }
        }
    }

    [Fact]
    public async Task Singleton_holds_a_lease_whose_times_add_up_to_at_most_15_seconds()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 1, seed: 1, static akka =>
        {
            akka.WithRemoting("127.0.0.1", 0);

            var lease = new EtcdLeaseOptions();
            akka.WithEtcdLease(lease)
                .WithClustering(new ClusterOptions { SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = lease } })
                .WithSingleton<Job>("job", Props.Create<Job>(), new ClusterSingletonOptions
                {
                    LeaseImplementation = lease,
                    LeaseRetryInterval = lease.RetryInterval,
                });
        });
        var (system, etcd) = (cluster.Members[0].System, cluster.Members[0].Etcd);
        AkkaCluster.Get(system).Join(AkkaCluster.Get(system).SelfAddress);

        var granted = 0L;
        await Poll.UntilAsync("the singleton's lease", Application.WaitTimeout, async () =>
        {
            var held = (await etcd.GetPrefixAsync("/akka/leases/test-singleton")).Single();
            return (granted = (await (await etcd.Node).LeaseTimeToLiveAsync(held.Lease)).GrantedSeconds) > 0;
        });

        // An election takes up to two election timeouts, and the new leader extends the lease by a third.
        var config = system.Settings.Config;
        var delay = TimeSpan.FromSeconds(granted) + (3 * config.GetTimeSpan("akka.etcd.election-timeout")) + new EtcdLeaseOptions().RetryInterval;
        Assert.InRange(delay.TotalSeconds, 10, 15);
        Assert.Equal("akka.etcd.coordination", config.GetString("akka.cluster.split-brain-resolver.lease-majority.lease-implementation"));

        var job = LeaseProvider.Get(system).GetLease("job", "akka.etcd.coordination", "owner-1");

        await Poll.UntilAsync("the application's lease", Application.WaitTimeout, () => job.Acquire());
    }

    [Fact]
    public void One_call_sets_the_lease_the_resolver_and_discovery()
    {
        var (akka, host, managementPort) = (new AkkaConfigurationBuilder(new ServiceCollection(), "shop"), "127.0.0.1", 8558);

        akka.WithClustering()
            .WithAkkaManagement(hostName: host, port: managementPort)
            .WithClusterBootstrap(serviceName: "shop", requiredContactPoints: 2)
            .WithEtcdClustering();

        var config = akka.Configuration.Value;
        Assert.Equal(TimeSpan.FromSeconds(10), config.GetTimeSpan("akka.etcd.coordination.heartbeat-timeout"));
        Assert.Equal("lease-majority", config.GetString("akka.cluster.split-brain-resolver.active-strategy"));
        Assert.Equal("etcd", config.GetString("akka.discovery.method"));
    }

    [Fact]
    public void Discovery_registers_under_the_name_that_cluster_bootstrap_is_given()
    {
        var (akka, host, managementPort) = (new AkkaConfigurationBuilder(new ServiceCollection(), "other"), "127.0.0.1", 8558);

        akka.WithAkkaManagement(hostName: host, port: managementPort)
            .WithClusterBootstrap(serviceName: "shop", requiredContactPoints: 2)
            .WithEtcdDiscovery();

        Assert.Equal("shop", new EtcdDiscoveryOptions().NamesIn(akka.Configuration.Value, "other").Service);
    }

    [Fact]
    public async Task Instances_on_one_host_form_a_cluster_through_cluster_bootstrap()
    {
        const string Times = "akka.management.cluster.bootstrap { contact-point-discovery.stable-margin = 1s, contact-point.probe-interval = 500ms }";
        using var stop = new CancellationTokenSource();
        await using var cluster = await EtcdCluster.StartAsync(members: 2, seed: 1, static akka => akka
            .WithRemoting("127.0.0.1", 0)
            .WithClustering()
            .WithAkkaManagement(hostName: "127.0.0.1", port: FreePorts.Next())
            .WithClusterBootstrap(requiredContactPoints: 2, autoStart: false)
            .WithEtcdDiscovery()
            .AddHocon(Times, HoconAddMode.Prepend));
        try
        {
            foreach (var system in cluster.Members.Select(static member => member.System))
            {
                // Akka.Management's own listener does not load with every version of Ceen.Httpd that it allows.
                var management = AkkaManagement.Get(system);
                var routes = new Ceen.Httpd.ServerConfig { Router = new AkkaRouter(system, management.Routes()) };
                _ = Ceen.Httpd.HttpServer.ListenAsync(new IPEndPoint(IPAddress.Loopback, management.Settings.Http.Port), false, routes, stop.Token);
                await ClusterBootstrap.Get(system).Start();
            }

            await Poll.UntilAsync("one cluster of both", EtcdCluster.OperationTimeout, () => Task.FromResult(cluster.Members.All(
                static member => AkkaCluster.Get(member.System).State.Members.Count(static found => found.Status == MemberStatus.Up) == 2)));
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    [Fact]
    public async Task Instance_without_akka_management_registers_the_given_address()
    {
        var builder = TestHosts.WithNode(_data, static akka =>
        {
            akka.WithEtcdDiscovery(discovery => (discovery.ServiceName, discovery.Host, discovery.Port) = ("checkout", "10.0.0.7", 8080));
        });

        await builder.RunAsync(static services => Poll.UntilAsync("the registration", Application.WaitTimeout, async () =>
            await services.GetRequiredService<IEtcd>().GetAsync("/akka/discovery/checkout/10.0.0.7:8080") == "10.0.0.7:8080"));
    }

    [Fact]
    public async Task Members_with_typed_tls_options_replicate_and_admit_only_clients_with_a_certificate()
    {
        using var issuer = new TestAuthority(_data.Path, "authority");
        var issued = issuer.Issue("node");
        var (certificate, key, authority) = (issued.CertificatePath, issued.KeyPath, issuer.Path);
        using var peerIssuer = new TestAuthority(_data.Path, "peer-authority");
        var peer = peerIssuer.Issue("peer");
        var (peerCertificate, peerKey, peerAuthority) = (peer.CertificatePath, peer.KeyPath, peerIssuer.Path);
        var members = $"one=https://127.0.0.1:{FreePorts.Next()},two=https://127.0.0.1:{FreePorts.Next()}";
        string[] urls = [$"https://127.0.0.1:{FreePorts.Next()}", $"https://127.0.0.1:{FreePorts.Next()}"];
        using var one = Member("one", urls[0]);
        using var two = Member("two", urls[1]);
        await Task.WhenAll(one.StartAsync(), two.StartAsync());

        await Poll.UntilAsync("a write", Application.WaitTimeout, async () => await two.Services.GetRequiredService<IEtcd>().PutAsync("k", "secret") > 0);
        await Poll.UntilAsync("a read over TLS", Application.WaitTimeout, async () =>
            (await Etcdctl.RunAsync(urls[0], $"--cacert={authority}", $"--cert={certificate}", $"--key={key}", "get", "k")).Output.Contains("secret", StringComparison.Ordinal));
        Assert.NotEqual(0, (await Etcdctl.RunAsync(urls[0], $"--cacert={authority}", "get", "k", "--dial-timeout=1s", "--command-timeout=1s")).ExitCode);
        await Task.WhenAll(one.StopAsync(), two.StopAsync());

        Microsoft.Extensions.Hosting.IHost Member(string name, string url)
        {
            var builder = TestHosts.NewBuilder();
            builder.Services.AddEtcd().AddAkka(name, akka => akka.AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend).WithEtcd(etcd =>
            {
                (etcd.Name, etcd.DataDirectory, etcd.InitialCluster, etcd.ClientUrls) = (name, Path.Combine(_data.Path, name), members, url);

                etcd.PeerTls = new() { CertFile = peerCertificate, KeyFile = peerKey, TrustedCaFile = peerAuthority };
                etcd.ClientListenerTls = new() { CertFile = certificate, KeyFile = key, TrustedCaFile = authority };
            }));
            return builder.Build();
        }
    }

    [Fact]
    public async Task Servers_in_the_process_serve_and_log_to_their_own_loggers()
    {
        using Node place = new(), otherPlace = new();
        using RecordedLog loggerFactory = new(), otherLog = new();
        var flags = place.Arguments("--log-level=info");

        await using var server = await EtcdServer.StartAsync(flags, loggerFactory);
        await server.Etcd.PutAsync("greeting", "hello");

        Assert.Equal(["greeting=hello"], await place.ContentAsync());
        await TestHosts.UntilAsync("the log line", () => loggerFactory.Has(LogLevel.Information, "ready to serve client requests"));

        await using var other = await EtcdServer.StartAsync(otherPlace.Arguments(), otherLog);
        server.ActorSystem.Log.Log(Akka.Event.LogLevel.WarningLevel, cause: null, "of the first server");
        await TestHosts.UntilAsync("the line of the actor system", () => loggerFactory.Has(LogLevel.Warning, "of the first server"));
        Assert.False(otherLog.Has(LogLevel.Warning, "of the first server"));

        await other.ActorSystem.Terminate();
        Assert.Equal(1, await other.ExitCode.WaitAsync(Application.WaitTimeout));
        Assert.Contains(otherLog.Lines, static line => line.Level == LogLevel.Critical);
        await server.StopAsync();
        await server.DisposeAsync();
        Assert.Equal(0, await server.ExitCode.WaitAsync(Application.WaitTimeout));
    }

    [Theory]
    [InlineData("--election-timeout=soon", "election-timeout")]
    [InlineData("--proxy=on", "--proxy")]
    public async Task Server_with_an_invalid_flag_names_it(string flag, string named)
    {
        using var place = new Node();
        using var log = new RecordedLog();

        var failure = await Assert.ThrowsAsync<ConfigException>(() => EtcdServer.StartAsync(place.Arguments(flag), log));

        Assert.Contains(named, failure.Message, StringComparison.Ordinal);
    }

    public sealed class ShopOptions
    {
        public string? Currency { get; set; }
    }

    public sealed class Job : ReceiveActor;

    private sealed class AuditedEtcd(IEtcd inner) : DelegatingEtcd(inner)
    {
        public int Commits { get; private set; }

        public override Task<EtcdTransactionResult> CommitAsync(TxnRequest request, CancellationToken cancellationToken = default)
        {
            Commits++;
            return base.CommitAsync(request, cancellationToken);
        }
    }
}
