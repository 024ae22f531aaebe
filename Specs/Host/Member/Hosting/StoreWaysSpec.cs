using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Persistence;
using Medallion.Threading;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>Every way to add the default store serves every feature that uses one.</summary>
[Trait("Category", "Extended")]
public sealed class StoreWaysSpec : IDisposable
{
    private const string Quiet = "akka { loglevel = OFF, stdout-loglevel = OFF }";

    private readonly TempDir _data = new();
    private readonly string _url = $"http://127.0.0.1:{FreePorts.Next()}";

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData("AddEtcd with options", false)]
    [InlineData("AddEtcd with options", true)]
    [InlineData("AddEtcd with IOptions", false)]
    [InlineData("AddEtcd with IOptions", true)]
    [InlineData("AddEtcdClient", true)]
    [InlineData("AddEtcdClient and WithEtcd", true)]
    [InlineData("WithEtcd", false)]
    [InlineData("WithEtcd", true)]
    [InlineData("HOCON", false)]
    [InlineData("HOCON", true)]
    public async Task Store_serves_every_feature(string way, bool isRemote)
    {
        await using var server = isRemote ? await StartServerAsync() : null;
        var builder = WebHosts.NewBuilder();
        builder.Configuration["ConnectionStrings:etcd"] = _url;
        var location = isRemote ? (_url, "") : ("", _data.Path);
        Add(builder, way, options => (options.Endpoints, options.DataDirectory) = location);
        builder.AddEtcdConfiguration("config/");
        builder.Services.AddEtcdDistributedLocks().AddEtcdLeaderService<Idle>("job").AddHealthChecks();
        builder.Services.Configure<EtcdRegistrationOptions>("cart", static cart => cart.DrainDelay = TimeSpan.Zero);
        builder.Services.AddEtcdServiceRegistration("cart");

        await using var app = await Task.Run(() => builder.ServeAsync("two items"));

        var etcd = app.Services.GetRequiredService<IEtcd>();
        await etcd.PutAsync("config/Price", "35");
        await TestHosts.UntilAsync("the setting", () => app.Configuration["Price"] == "35");
        await using var held = await app.Services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a");
        List<string> prefixes = ["leaders/job/", "services/cart/"];
        if (app.Services.GetService<ActorSystem>() is { } system)
        {
            await system.ActorOf(Props.Create<Diary>()).Ask<string>("entry", Application.WaitTimeout);
            var lease = LeaseProvider.Get(system).GetLease("lease", EtcdLeaseOptions.Path, "owner");
            await Poll.UntilAsync("the lease", Application.WaitTimeout, () => lease.Acquire());
            prefixes.AddRange("/akka/persistence/", "/akka/leases/", "/akka/discovery/");
        }

        await Task.WhenAll(prefixes.Select(prefix => Poll.UntilAsync(
            prefix, Application.WaitTimeout, async () => await etcd.CountAsync(EtcdRange.Prefix(prefix)) > 0)));
        var health = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(way != "HOCON", health.Entries.ContainsKey(EtcdHosting.HealthCheckName));
        await held.DisposeAsync();
        await app.StopAsync();
    }

    [Fact]
    public async Task Client_beside_another_store_of_akka_is_refused_by_its_name()
    {
        var builder = TestHosts.WithNode(_data);
        builder.Configuration["ConnectionStrings:etcd"] = _url;
        builder.AddEtcdClient("etcd");

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync());

        Assert.Contains("AddEtcdClient configure two stores", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_that_akka_shares_is_moved_into_the_test_kit()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            ConfigureHost = static (host, _) => Add(host, "AddEtcdClient and WithEtcd", static _ => { }),
        });
        var member = cluster.Members[0];

        await member.System.ActorOf(Props.Create<Diary>()).Ask<string>("entry", Application.WaitTimeout);

        Assert.NotEmpty(await member.Services.GetRequiredService<IEtcd>().GetPrefixAsync("/akka/persistence/"));
    }

    [Theory]
    [InlineData("Shop", true)]
    [InlineData("SHOP", true)]
    [InlineData("Sho", false)]
    public async Task Options_read_before_the_start_are_renewed_if_the_store_has_them(string read, bool isMissed)
    {
        await using var server = await StartServerAsync();
        await server.GetRequiredService<IEtcd>().PutAsync("config/Shop/Price", "35");
        using var log = new RecordedLog();
        var builder = TestHosts.NewBuilder();
        builder.Configuration["ConnectionStrings:etcd"] = _url;
        builder.AddEtcdClient("etcd").AddEtcdConfiguration("config/");
        builder.Services.AddSingleton<ILoggerFactory>(log).Configure<Shop>(builder.Configuration.GetSection(read));
        builder.Services.AddOptions<Offer>()
            .Configure<IOptions<Shop>>(static (offer, shop) => offer.Price = shop.Value.Price / 5);
        using var host = builder.Build();
        var shop = host.Services.GetRequiredService<IOptions<Shop>>();
        var offer = host.Services.GetRequiredService<IOptions<Offer>>();
        var early = shop.Value;
        Assert.Equal((0, 0), (early.Price, offer.Value.Price));

        await host.StartAsync();

        Assert.Equal(isMissed ? (35, 7) : (0, 0), (shop.Value.Price, offer.Value.Price));
        Assert.Equal(isMissed, early != shop.Value);
        Assert.Same(shop.Value, shop.Value);
        Assert.Equal(isMissed, log.Has(LogLevel.Warning, "were read before that, such as \"Shop:Price\""));
        await host.StopAsync();
    }

    [Fact]
    public async Task Options_of_the_store_itself_are_not_renewed()
    {
        await using var server = await StartServerAsync();
        await server.GetRequiredService<IEtcd>().PutAsync("config/Etcd/Endpoints", "http://127.0.0.1:1");
        var builder = TestHosts.NewBuilder();
        builder.Configuration.AddInMemoryCollection([new("Etcd:Endpoints", _url)]);
        builder.Services.Configure<EtcdOptions>(builder.Configuration.GetSection("Etcd")).AddEtcd();
        builder.AddEtcdConfiguration("config/");
        using var host = builder.Build();

        await host.StartAsync();

        Assert.Equal("http://127.0.0.1:1", builder.Configuration["Etcd:Endpoints"]);
        Assert.Equal(_url, host.Services.GetRequiredService<IOptions<EtcdOptions>>().Value.Endpoints);
        await host.StopAsync();
    }

    private static void Add(IHostApplicationBuilder builder, string way, Action<EtcdOptions> locate)
    {
        var options = new EtcdOptions();
        locate(options);
        _ = way switch
        {
            "AddEtcd with options" => builder.Services.AddEtcd(locate),
            "AddEtcd with IOptions" => builder.Services.Configure(locate).AddEtcd(),
            "AddEtcdClient" => builder.AddEtcdClient("etcd").Services,
            "AddEtcdClient and WithEtcd" => builder.AddEtcdClient("etcd").Services.AddAkka("shop", (akka, services)
                => AddFeatures(akka.WithEtcd(services.GetRequiredService<IOptions<EtcdOptions>>().Value))),
            "WithEtcd" => builder.Services.AddEtcd().AddAkka("shop", akka => AddFeatures(akka.WithEtcd(options))),
            _ => builder.Services.AddEtcd()
                .AddAkka("shop", akka => AddFeatures(akka.AddHocon(options.ToHocon(), HoconAddMode.Prepend))),
        };

        static void AddFeatures(AkkaConfigurationBuilder akka) => akka
            .AddHocon(Quiet, HoconAddMode.Prepend)
            .WithEtcdPersistence()
            .WithEtcdLease()
            .WithEtcdDiscovery(static discovery => (discovery.Host, discovery.Port) = ("127.0.0.1", 1));
    }

    private async Task<ServiceProvider> StartServerAsync()
    {
        var server = new ServiceCollection()
            .AddEtcd(etcd => (etcd.DataDirectory, etcd.ClientUrls) = (_data.Path, _url)).BuildServiceProvider();
        await server.GetRequiredService<Etcd>().Node;
        return server;
    }

    public sealed class Shop
    {
        public int Price { get; set; }
    }

    public sealed class Offer
    {
        public int Price { get; set; }
    }

    private sealed class Idle : IEtcdLeaderWorker
    {
        public Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Diary : ReceivePersistentActor
    {
        public Diary() => Command<string>(entry => Persist(entry, stored => Sender.Tell(stored)));

        public override string PersistenceId => "diary";
    }
}
