using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Host.ServiceDiscovery;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.ServiceDiscovery;

/// <summary>Three instances, called all the time through HttpClient and through YARP, neither with retries.</summary>
public sealed class DiscoveryUnderLoadSpec : IAsyncLifetime
{
    private readonly ConcurrentDictionary<(string Url, string Instance), bool> _served = new();
    private readonly ConcurrentQueue<Exception> _failures = new();
    private readonly WebApplication[] _carts = new WebApplication[3];
    private Task _load = Task.CompletedTask;
    private WebApplication? _gateway;
    private volatile bool _isOver;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _isOver = true;
        await _load;
        await Task.WhenAll(
            _carts.Append(_gateway).OfType<WebApplication>().Select(static app => app.DisposeAsync().AsTask()));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Rolling_restart_of_instances_that_embed_the_store_fails_no_request()
    {
        using var data = new TempDir();
        string[] urls = [.. _carts.Select(static _ => $"http://127.0.0.1:{FreePorts.Next()}")];
        var peers = string.Join(',', _carts.Select(static (_, one) => $"m{one}=http://127.0.0.1:{FreePorts.Next()}"));
        await StartAsync(string.Join(',', urls), StartMemberAsync);

        for (var index = 0; index < _carts.Length; index++)
        {
            await _carts[index].StopAsync();
            await _carts[index].DisposeAsync();
            _carts[index] = await StartMemberAsync(index);
            await ServedByAsync(instances: 3);
        }

        await DisposeAsync();
        Assert.Empty(_failures);

        Task<WebApplication> StartMemberAsync(int index)
        {
            // The gateway's member may take three seconds for the fsync of a withdrawal.
            var builder = WebHosts.NewBuilder();
            builder.Services.AddEtcdServiceRegistration("cart", static cart => cart.DrainDelay *= 1.5).AddEtcd(etcd =>
            {
                (etcd.Name, etcd.InitialCluster, etcd.ClientUrls) = ($"m{index}", peers, urls[index]);
                etcd.DataDirectory = Path.Combine(data.Path, etcd.Name);
            });
            return builder.ServeAsync($"{index}");
        }
    }

    [Fact]
    public async Task Outage_of_the_store_and_expiry_of_all_leases_fail_no_request()
    {
        var timeToLive = TimeSpan.FromSeconds(3);
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        using var link = new TcpProxy(server.Process.Settings.ClientPort);
        await using var client = await Instance.ConnectAsync(link.Url);
        await StartAsync(server.Process.Endpoint, index =>
        {
            var builder = WebHosts.NewBuilder();
            builder.Services.AddSingleton<IEtcd>(client.Etcd)
                .AddEtcdServiceRegistration("cart", cart => cart.TimeToLive = timeToLive);
            return builder.ServeAsync($"{index}");
        });

        await using var lease = await client.Etcd.GrantLeaseAsync(timeToLive);
        await server.Process.KillAsync();
        await TestHosts.UntilAsync("an outage as long as a lease", () => lease.Lost.IsCancellationRequested);
        await ServedByAsync(instances: 1);

        // The gateway reaches the store again before the instances do.
        link.Cut();
        await server.Process.StartAndWaitAsync();
        var etcd = _gateway!.Services.GetRequiredService<IEtcd>();
        await Poll.UntilAsync("the expiry", Application.WaitTimeout, async () =>
            (await etcd.GetPrefixAsync("services/")).IsEmpty);
        await ServedByAsync(instances: 1);

        link.Heal();
        await ServedByAsync(instances: 3);
        Assert.Empty(_failures);
    }

    [Theory]
    [InlineData(ServerKind.ActorEtcd)]
    [LongInlineData(ServerKind.Etcd)]
    public async Task Caller_that_starts_without_a_quorum_finds_the_instances_and_drops_one_that_stops(ServerKind kind)
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(kind);
        await using var client = await Instance.ConnectAsync(cluster.Members[0].Endpoint);
        for (var index = 0; index < _carts.Length; index++)
        {
            _carts[index] = await WebHosts.NewBuilder().ServeAsync($"{index}");
            var address = EndpointRecord.FromAddress(_carts[index].Urls.Single())!;
            await Poll.UntilAsync("the registration", Application.WaitTimeout, async () =>
                await client.Etcd.PutAsync(address.KeyBelow("services/cart"), address.ToJson()) > 0);
        }

        await Task.WhenAll(cluster.Members.Skip(1).Select(static member => member.KillAsync()));
        var endpoints = string.Join(',', cluster.Members.Select(static member => member.Endpoint));
        await StartAsync(endpoints, index => Task.FromResult(_carts[index]));

        await _carts[0].StopAsync();

        await Poll.UntilAsync("a series of requests without a failure", Application.WaitTimeout, async () =>
        {
            for (var request = 0; request < 30; request++)
            {
                await _gateway!.Client("cart").GetStringAsync("http://cart");
                await _gateway!.Client().GetStringAsync(_gateway!.Urls.Single());
            }

            return true;
        });
    }

    private async Task StartAsync(string endpoints, Func<int, Task<WebApplication>> startCart)
    {
        await Task.WhenAll(_carts.Select((_, index) => Task.Run(async () => _carts[index] = await startCart(index))));
        var builder = WebHosts.NewBuilder();
        builder.Services.AddEtcd(etcd => etcd.Endpoints = endpoints).AddEtcdServiceDiscovery();
        builder.Services.AddHttpClient("cart").AddServiceDiscovery();
        builder.Services.AddReverseProxy().AddServiceDiscoveryDestinationResolver();
        _gateway = await Task.Run(builder.ForwardAsync);
        _load = Task.WhenAll(
            Task.Run(() => CallAsync(_gateway.Client("cart"), "http://cart")),
            Task.Run(() => CallAsync(_gateway.Client(), _gateway.Urls.Single())));
        await ServedByAsync(instances: 3);
        _failures.Clear();
    }

    private async Task CallAsync(HttpClient http, string url)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!_isOver && await pace.WaitForNextTickAsync())
        {
            try
            {
                _served[(url, await http.GetStringAsync(url))] = true;
            }
            catch (Exception failure)
            {
                _failures.Enqueue(failure);
            }
        }
    }

    private Task ServedByAsync(int instances)
    {
        _served.Clear();
        return TestHosts.UntilAsync($"responses of {instances} instances to both callers", () =>
            _served.Keys.CountBy(static call => call.Url).Count(caller => caller.Value >= instances) == 2);
    }
}
