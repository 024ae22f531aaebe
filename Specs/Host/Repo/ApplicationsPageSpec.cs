using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Support;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http.Resilience;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;
using Xunit;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>Runs the pages' code. <see cref="EmbeddingPageSpec"/> checks that it is repeated here verbatim.</summary>
public sealed class ApplicationsPageSpec
{
    [Theory]
    [InlineData("discovery.md", "Register and call a service")]
    [InlineData("applications.md", "Shared configuration")]
    [InlineData("applications.md", "A job on the leader")]
    [InlineData("applications.md", "Distributed locks")]
    public void Job_takes_at_most_five_lines(string page, string heading)
    {
        var section = Repository.Read($"docs/embedding/{page}").Split($"\n## {heading}\n")[1].Split("\n## ")[0];
        var blocks = section.Split("```csharp\n").Skip(1).Select(static block => block.Split("```")[0]);
        Assert.InRange(string.Concat(blocks).AsSpan().Count('\n'), 1, 5);
    }

    [Fact]
    public async Task Examples_do_their_jobs()
    {
        using var directory = new TempDir();
        var (builder, data, shop) = (WebHosts.NewBuilder(), directory.Path, new Shop());
        builder.Services.AddSingleton(shop);

        builder.Services.AddEtcd(etcd => etcd.DataDirectory = data);

        var endpoints = $"http://127.0.0.1:{FreePorts.Next()}";
        builder.Services.AddEtcd(etcd => etcd.ClientUrls = endpoints);
        builder.Configuration["Registration:DrainDelay"] = "0";

        builder.Services.Configure<EtcdRegistrationOptions>("cart", builder.Configuration.GetSection("Registration"));

        builder.Services.AddEtcdServiceRegistration("cart");

        builder.AddEtcdConfiguration("config/");
        builder.Services.Configure<ShopOptions>(builder.Configuration.GetSection("Shop"));

        builder.Services.AddEtcdLeaderService<Billing>("billing");

        builder.Services.AddEtcdDistributedLocks();

        await using var cart = await Task.Run(() => builder.ServeAsync("two items"));
        var store = cart.Services.GetRequiredService<IEtcd>();
        var options = cart.Services.GetRequiredService<IOptionsMonitor<ShopOptions>>();
        await store.PutAsync("config/Shop/Currency", "EUR");
        await TestHosts.UntilAsync("the setting", () => options.CurrentValue.Currency == "EUR");
        await Poll.UntilAsync("the leader's job", Application.WaitTimeout, async () =>
            (await store.LeaderAsync("leaders/billing"))?.CreateRevision == shop.Revision);
        await Poll.UntilAsync("the registration", Application.WaitTimeout, async () =>
            !(await store.GetPrefixAsync("services/cart/")).IsEmpty);
        await CallAsync(endpoints, literal: cart.Urls.Single());
        await LockAsync(cart.Services.GetRequiredService<IDistributedLockProvider>());
        await cart.StopAsync();
    }

    private static async Task CallAsync(string endpoints, string literal)
    {
        var builder = WebHosts.NewBuilder();
        builder.Configuration["ConnectionStrings:etcd"] = endpoints;
        builder.Route("/literal", literal);
        builder.Services.PostConfigureAll<HttpStandardResilienceOptions>(static http => http.Retry.Delay = default);

        builder.AddEtcdClient("etcd");

        builder.Services.AddServiceDiscovery().AddEtcdServiceDiscovery();
        builder.Services.AddHttpClient("cart").AddStandardResilienceHandler();
        builder.Services.AddHttpClient("cart", http => http.BaseAddress = new("http://cart")).AddServiceDiscovery();

        builder.Services.AddReverseProxy().AddServiceDiscoveryDestinationResolver();

        await using var gateway = await Task.Run(builder.ForwardAsync);
        await Poll.UntilAsync("both responses", Application.WaitTimeout, async () =>
            await gateway.Client("cart").GetStringAsync("/") == "two items"
            && await gateway.Client().GetStringAsync(gateway.Urls.Single()) == "two items");
        Assert.Equal("two items", await gateway.Client().GetStringAsync($"{gateway.Urls.Single()}/literal"));

        // Of two requests, one goes to the crashed instance first.
        await gateway.Services.GetRequiredService<IEtcd>()
            .PutAsync("services/cart/crashed", $$"""{"Addr":"127.0.0.1:{{FreePorts.Next()}}"}""");
        var resolver = gateway.Services.GetRequiredService<ServiceEndpointResolver>();
        await Poll.UntilAsync("both instances", Application.WaitTimeout, async () =>
            (await resolver.GetEndpointsAsync("http://cart", default)).Endpoints.Count == 2);
        Assert.Equal("two items", await gateway.Client("cart").GetStringAsync("/"));
        Assert.Equal("two items", await gateway.Client("cart").GetStringAsync("/"));
    }

    private static async Task LockAsync(IDistributedLockProvider locks)
    {
        await using var handle = await locks.AcquireLockAsync("orders/1", timeout: TimeSpan.FromSeconds(30));

        Assert.Null(await locks.TryAcquireLockAsync("orders/1"));
    }

    public sealed class Billing(Shop shop) : IEtcdLeaderWorker
    {
        public Task RunAsync(IEtcdHeldKey term, CancellationToken stop) => shop.BillAsync(term.FencingRevision, stop);
    }

    public sealed class Shop
    {
        public long Revision { get; private set; }

        public Task BillAsync(long revision, CancellationToken stop)
        {
            Revision = revision;
            return Task.Delay(Timeout.Infinite, stop);
        }
    }

    public sealed class ShopOptions
    {
        public string? Currency { get; set; }
    }
}
