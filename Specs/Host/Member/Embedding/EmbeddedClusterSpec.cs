using System.Net;
using System.Net.Sockets;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>Applications of different names that form one cluster, configured by Akka.Hosting.</summary>
public sealed class EmbeddedClusterSpec : IDisposable
{
    private static readonly string[] Names = ["shop", "warehouse", "office"];

    private readonly TempDir _data = new();
    private readonly string _cluster = string.Join(',', Names.Select(static name => $"{name}=http://127.0.0.1:{FreePorts.Next()}"));

    [Fact]
    public async Task Applications_share_their_keys_while_one_of_three_is_away()
    {
        var hosts = Names.ToDictionary(static name => name, Start);
        try
        {
            await Task.WhenAll(hosts.Values.Select(static host => host.StartAsync()));
            await EtcdOf(hosts["shop"]).PutAsync("a", "1").WaitAsync(Application.WaitTimeout);
            Assert.Equal("1", await EtcdOf(hosts["office"]).GetAsync("a"));
            var health = await hosts["warehouse"].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            Assert.Equal(HealthStatus.Healthy, health.Entries[EtcdHosting.HealthCheckName].Status);

            await hosts["shop"].StopAsync();
            hosts["shop"].Dispose();
            await Poll.UntilAsync("a put without the shop", Application.WaitTimeout, () => WrittenAsync(EtcdOf(hosts["office"])));

            hosts["shop"] = Start("shop");
            await hosts["shop"].StartAsync();
            Assert.Equal("2", await EtcdOf(hosts["shop"]).GetAsync("a").WaitAsync(Application.WaitTimeout));
        }
        finally
        {
            await Task.WhenAll(hosts.Values.Select(static host => host.StopAsync()));
        }
    }

    [Fact]
    public async Task Application_that_is_a_cluster_itself_stays_that_beside_the_store()
    {
        var port = FreePorts.Next();
        var hosts = Names.ToDictionary(static name => name, name => Start("bazaar", name, akka => akka
            .WithRemoting("127.0.0.1", name == Names[0] ? port : 0)
            .WithActorRefProvider(ProviderSelection.Cluster.Instance)
            .AddHocon(ConfigurationFactory.ParseString($"akka.cluster.seed-nodes = [\"akka.tcp://bazaar@127.0.0.1:{port}\"]"), HoconAddMode.Prepend)));
        try
        {
            await Task.WhenAll(hosts.Values.Select(static host => host.StartAsync()));
            await EtcdOf(hosts["shop"]).PutAsync("a", "1").WaitAsync(Application.WaitTimeout);
            Assert.Equal("1", await EtcdOf(hosts["office"]).GetAsync("a"));

            var cluster = Akka.Cluster.Cluster.Get(SystemOf(hosts["office"]));
            await Poll.UntilAsync(
                "the application's cluster",
                Application.WaitTimeout,
                () => Task.FromResult(cluster.State.Members.Count(static member => member.Status == Akka.Cluster.MemberStatus.Up) == Names.Length));
            Assert.All(cluster.State.Members, static member => Assert.Equal("akka.tcp", member.Address.Protocol));

            // A subscriber on another node of the application.
            var received = new TaskCompletionSource<EtcdEvent>(TaskCreationOptions.RunContinuationsAsynchronously);
            var listener = SystemOf(hosts["shop"]).ActorOf(Props.Create(() => new Listener(received)), "listener");
            var address = $"akka.tcp://bazaar@127.0.0.1:{port}{listener.Path.ToStringWithoutAddress()}";
            var remote = await SystemOf(hosts["office"]).ActorSelection(address).ResolveOne(Application.WaitTimeout);
            using var watch = EtcdOf(hosts["office"]).Watch("a", remote);
            await EtcdOf(hosts["warehouse"]).PutAsync("a", "2");
            Assert.Equal("a = 2", (await received.Task.WaitAsync(Application.WaitTimeout)).ToString());
        }
        finally
        {
            await Task.WhenAll(hosts.Values.Select(static host => host.StopAsync()));
        }
    }

    [UnixFact("the error texts of libc")]
    public async Task Application_whose_peer_port_is_taken_hears_it_when_it_starts()
    {
        using var other = new TcpListener(IPAddress.Loopback, new Uri(_cluster.Split(',')[0].Split('=')[1]).Port);
        other.Start();
        using var host = Start(Names[0]);
        var failure = await Assert.ThrowsAsync<SocketException>(
            () => host.StartAsync().WaitAsync(Application.WaitTimeout));
        Assert.Contains($"{other.LocalEndpoint}: Address already in use", failure.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _data.Dispose();

    private static async Task<bool> WrittenAsync(Etcd etcd) => await etcd.PutAsync("a", "2") > 0;

    private static ActorSystem SystemOf(IHost host) => host.Services.GetRequiredService<ActorSystem>();

    private static Etcd EtcdOf(IHost host) => Etcd.Get(SystemOf(host));

    private IHost Start(string name) => Start(name, name, static akka => akka);

    private IHost Start(string system, string name, Func<AkkaConfigurationBuilder, AkkaConfigurationBuilder> configure)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddHealthChecks();
        var quiet = ConfigurationFactory.ParseString("akka { loglevel = WARNING, stdout-loglevel = OFF }");
        builder.Services.AddAkka(system, akka => configure(akka.AddHocon(quiet, HoconAddMode.Append)).WithEtcd(etcd =>
        {
            etcd.DataDirectory = Path.Combine(_data.Path, name);
            etcd.Name = name;
            etcd.InitialCluster = _cluster;
        }));
        return builder.Build();
    }

    private sealed class Listener(TaskCompletionSource<EtcdEvent> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TrySetResult((EtcdEvent)message);
    }
}
