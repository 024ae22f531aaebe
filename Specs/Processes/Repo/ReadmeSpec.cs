using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>The README's code is repeated here verbatim.</summary>
public sealed class ReadmeSpec
{
    [Fact]
    public async Task Embedded_node_stores_a_key()
    {
        using var directory = new TempDir();
        string data = directory.Path;
        var settings = new HostApplicationBuilderSettings();
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings);

        builder.Services.AddAkka("shop", akka => akka.WithEtcd(options => options.DataDirectory = data));
        using var host = builder.Build();
        await host.StartAsync();
        var etcd = Etcd.Get(host.Services.GetRequiredService<ActorSystem>());
        await etcd.PutAsync("greeting", "hello");

        Assert.Equal("hello", await etcd.GetAsync("greeting"));
        await host.StopAsync();
    }

    [Fact]
    public async Task Chaos_test_finds_the_key_at_the_next_leader()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 3, seed: 42);
        await cluster.Members[0].Etcd.PutAsync("seat/7", "sold");
        cluster.Partition(await cluster.LeaderAsync());
        var successor = await cluster.LeaderAsync();
        Assert.Equal("sold", await successor.Etcd.GetAsync("seat/7"));
    }
}
