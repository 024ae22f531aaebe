using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>The README's code is repeated here verbatim.</summary>
public sealed class ReadmeSpec
{
    [Fact]
    public async Task Embedded_member_reads_the_key_that_a_remote_client_stores()
    {
        using var directory = new TempDir();
        var (data, endpoints) = (directory.Path, $"http://127.0.0.1:{FreePorts.Next()}");
        var builder = NewBuilder();
        builder.Services.AddEtcd(options => options.DataDirectory = data);
        builder.Services.AddEtcd(options => options.ClientUrls = endpoints);
        using var member = builder.Build();
        await member.StartAsync();
        var embedded = member.Services.GetRequiredService<IEtcd>();
        Assert.Null(await embedded.GetAsync("greeting"));

        builder = NewBuilder();
        builder.Services.AddEtcd(options => options.Endpoints = endpoints);
        using var host = builder.Build();
        await host.StartAsync();
        var etcd = host.Services.GetRequiredService<IEtcd>();
        await etcd.PutAsync("greeting", "hello");

        Assert.Equal("hello", await embedded.GetAsync("greeting"));
        await host.StopAsync();
        await member.StopAsync();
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

    private static HostApplicationBuilder NewBuilder() =>
        Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
}
