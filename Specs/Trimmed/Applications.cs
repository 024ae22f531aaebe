using System.Text.Json.Serialization;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorEtcd.Specs.Trimmed;

/// <summary>What the contract lacks: <c>AddEtcd</c>, peers, listeners, the adapters and generated JSON code.</summary>
internal static partial class Applications
{
    public static async Task ClusterAsync()
    {
        using var data = new TempDir();
        var url = $"http://127.0.0.1:{FreePorts.Next()}";
        var cluster = $"a=https://127.0.0.1:{FreePorts.Next()},b=https://127.0.0.1:{FreePorts.Next()}";
        await using ServiceProvider a = Member("a", url), b = Member("b", clientUrl: null);
        var (serving, other) = (a.GetRequiredService<Etcd>(), b.GetRequiredService<Etcd>());
        await Task.WhenAll(serving.Node, other.Node).WaitAsync(Application.WaitTimeout);
        await other.PutAsync("stock", """{"Count":1,"Note":"new"}""");

        var builder = TestHosts.NewBuilder();
        builder.Configuration["ActorEtcd:etcd:Endpoints"] = url;
        builder.AddEtcdClient("etcd");
        builder.AddEtcdConfiguration("stock", source => (source.Endpoints, source.IsJsonDocument) = (url, true));
        builder.Services.AddEtcdLeaderService<Leader>("job").AddEtcdDistributedLocks()
            .AddEtcdServiceRegistration("store", store => store.Urls.Add(url)).AddEtcdServiceDiscovery()
            .AddHttpClient("store").AddServiceDiscovery()
            .UseSocketsHttpHandler(static (handler, _) => handler.UseProxy = false);
        await builder.RunAsync(async services =>
        {
            var etcd = services.GetRequiredService<IEtcd>();
            await etcd.UpdateAsync<Stock>("stock", static old => new(old!.Count + 1), Json.Default.Options);
            await TestHosts.UntilAsync("the reload", () => builder.Configuration["Count"] == "2");
            Assert.Equal("new", builder.Configuration["Note"]);
            await etcd.PutJsonAsync("other", new Stock(3), options: Json.Default.Options);
            Assert.Equal(new Stock(3), await other.GetJsonAsync<Stock>("other", Json.Default.Options));

            await using var held = await services.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("a");
            using var caller = services.GetRequiredService<IHttpClientFactory>().CreateClient("store");
            await Poll.UntilAsync("the leader and the registration", Application.WaitTimeout, async () =>
                await other.GetAsync("term") is not null && await caller.GetStringAsync("http://store/version") != "");
        });

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var range = await http.PostAsync($"{url}/v3/kv/range", new StringContent("""{"key":"c3RvY2s="}"""));
        Assert.Matches("\"count\":\"1\"", await range.Content.ReadAsStringAsync());
        Assert.Matches("etcd_server_has_leader", await http.GetStringAsync($"{url}/metrics"));

        ServiceProvider Member(string name, string? clientUrl) => new ServiceCollection()
            .AddLogging(static log => log.AddConsole().SetMinimumLevel(LogLevel.Warning))
            .AddEtcd(etcd =>
            {
                (etcd.Name, etcd.DataDirectory) = (name, Path.Combine(data.Path, name));
                (etcd.InitialCluster, etcd.ClientUrls) = (cluster, clientUrl);
                etcd.Security["peer-auto-tls"] = "true";
            })
            .BuildServiceProvider();
    }

    public static async Task RefusalsAsync()
    {
        using var data = new TempDir();
        await RefusedAsync("plug-in", () => TestHosts.WithNode(data, akka => akka.WithEtcdPersistence()).RunAsync());
        await RefusedAsync("Clustering", () => TestHosts.WithNode(data, akka => akka.WithEtcdClustering()).RunAsync());
        await using var application = Application.Start(data);
        var serializer = new EtcdEventSerializer((ExtendedActorSystem)application.System);
        await RefusedAsync("watch", () => Task.FromResult(serializer.ToBinary(new EtcdWatchEnded(default, 1))));

        static async Task RefusedAsync(string feature, Func<Task> use)
            => Assert.Matches($"{feature}.* cannot be trimmed", $"{await Assert.ThrowsAnyAsync<Exception>(use)}");
    }

    private sealed class Leader(IEtcd etcd) : IEtcdLeaderWorker
    {
        public Task RunAsync(IEtcdHeldKey term, CancellationToken stop)
            => etcd.PutAsync("term", $"{term.FencingRevision}", cancellationToken: stop);
    }

    private sealed record Stock(int Count);

    [JsonSerializable(typeof(Stock))]
    private sealed partial class Json : JsonSerializerContext;
}
