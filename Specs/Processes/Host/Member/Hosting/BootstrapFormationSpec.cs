using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting.Formation;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Http.Dsl;
using Akka.Management;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Processes.Host.Member.Hosting;

public sealed class BootstrapFormationSpec
{
    private const string Times = """
        akka.management.cluster.bootstrap.contact-point-discovery.stable-margin = 2s
        akka.management.cluster.bootstrap.contact-point.probe-interval = 500ms
        akka.cluster.split-brain-resolver.stable-after = 10m
        """;

    [Theory]
    [InlineData("etcd", true, true)]
    [InlineData("config", true, false)]
    [InlineData("etcd", false, false)]
    public async Task Instances_belong_together_only_if_they_register_where_bootstrap_looks(
        string method, bool registers, bool expected)
    {
        var options = new EtcdClusteringOptions { Discovery = { RegisterSelf = registers } };
        await using var cluster = await EtcdCluster.StartAsync(members: 1, configure: akka => akka
            .WithRemoting("127.0.0.1", 0)
            .WithClustering()
            .WithAkkaManagement(hostName: "127.0.0.1", port: FreePorts.Next())
            .WithClusterBootstrap(requiredContactPoints: 1, autoStart: false)
            .WithEtcdClustering(options)
            .AddHocon($"akka.discovery.method = {method}", HoconAddMode.Prepend));
        var instance = cluster.Members[0];

        var settings = FormationSettings.Of(instance.System, instance.Etcd.Downed!, seedNodes: [], options.Discovery);

        Assert.Equal(expected, settings is not null);
    }

    /// <summary>The client's cluster is the older one, but the store needs the member.</summary>
    [LongFact]
    public async Task Client_that_was_paused_while_the_member_formed_anew_exits_and_joins_it()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            Clients = 1,
            IncludeRemoting = true,
            ConfigureAkka = static (akka, _) => akka
                .WithRemoting("127.0.0.1", 0)
                .WithClustering()
                .WithAkkaManagement(hostName: "127.0.0.1", port: FreePorts.Next())
                .WithClusterBootstrap(requiredContactPoints: 1, autoStart: false)
                .WithEtcdClustering()
                .AddHocon(Times, HoconAddMode.Prepend)
                .AddStartup(static (system, _) => BootstrapAsync(system)),
        });
        await cluster.WaitForAkkaClusterAsync();
        var (member, client) = (cluster.Members[0], cluster.Clients[0]);

        client.Pause();
        await member.RestartAsync();
        var node = AkkaCluster.Get(member.System);
        await cluster.WaitUntilAsync("a new cluster", () => Task.FromResult(node.SelfMember.Status == MemberStatus.Up));
        client.Resume();

        await cluster.WaitForAkkaClusterAsync();
        Assert.Same(node, AkkaCluster.Get(member.System));
        Assert.NotEmpty(client.Exits);
    }

    // Akka.Management's own listener does not load with every version of Ceen.Httpd that it allows.
    private static Task BootstrapAsync(ActorSystem system)
    {
        var (management, stop) = (AkkaManagement.Get(system), new CancellationTokenSource());
        var routes = new Ceen.Httpd.ServerConfig { Router = new AkkaRouter(system, management.Routes()) };
        var address = new IPEndPoint(IPAddress.Loopback, management.Settings.Http.Port);
        _ = Ceen.Httpd.HttpServer.ListenAsync(address, false, routes, stop.Token);
        _ = system.WhenTerminated.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
        return ClusterBootstrap.Get(system).Start();
    }
}
