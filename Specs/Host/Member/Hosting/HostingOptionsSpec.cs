using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

public sealed class HostingOptionsSpec
{
    private static readonly string File = typeof(HostingOptionsSpec).Assembly.Location;

    [Theory]
    [InlineData("akka.etcd.election-timeout = 200ms", "election-timeout")]
    [InlineData("akka.etcd.initial-clustr = x", "akka.etcd.initial-clustr is not a setting")]
    [InlineData("akka.etcd.remote.cafile = x", "akka.etcd.remote.cafile is not a setting")]
    [InlineData("akka.etcd.quota-bytes = plenty", "akka.etcd.quota-bytes")]
    [InlineData("akka.etcd.security.cert-fiel = x", "cert-fiel")]
    [InlineData("akka.etcd.coordination.heartbeat-timeout = 10s", "akka.etcd.coordination.heartbeat-interval")]
    [InlineData("akka.etcd.coordination.lease-operation-timeout = soon", "akka.etcd.coordination.lease-operation-timeout")]
    public async Task Invalid_hocon_fails_the_start_of_the_host_and_is_named(string hocon, string named)
    {
        using var data = new TempDir();
        var builder = TestHosts.WithNode(data, akka => akka.AddHocon(hocon, HoconAddMode.Prepend));

        Assert.Contains(named, (await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sections_of_the_application_are_accepted()
    {
        const string Hocon = "akka.etcd.own-lease.heartbeat-timeout = 1m";
        using var data = new TempDir();

        await TestHosts.WithNode(data, static akka => akka.AddHocon(Hocon, HoconAddMode.Prepend))
            .RunAsync(static async services => Assert.Null(await services.GetRequiredService<IEtcd>().GetAsync("k")));
    }

    [Theory]
    [InlineData("WithEtcdLease")]
    [InlineData("WithEtcdDiscovery")]
    [InlineData("AddEtcd")]
    public async Task Feature_without_a_store_fails_the_start_and_names_the_settings(string feature)
    {
        var builder = TestHosts.NewBuilder();
        builder.Services.AddEtcd().AddAkka("shop", akka => _ = feature switch
        {
            "WithEtcdLease" => akka.WithEtcdLease(),
            "WithEtcdDiscovery" => akka.WithEtcdDiscovery(),
            _ => akka.WithActors(static (_, _, resolver) => { resolver.GetService<IEtcd>(); }),
        });

        Assert.Contains("akka.etcd.data-directory", (await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Lease_options_become_the_settings_of_the_lease_singletons_and_shards()
    {
        var options = new EtcdLeaseOptions { HeartbeatTimeout = TimeSpan.FromSeconds(30), RetryInterval = TimeSpan.FromSeconds(2), Prefix = "/locks/" };

        var config = NewAkka().WithEtcdLease(options).Configuration.Value;

        var lease = config.GetConfig(options.ConfigPath);
        Assert.Equal((30, 3), (lease.GetTimeSpan("heartbeat-timeout").TotalSeconds, lease.GetTimeSpan("heartbeat-interval").TotalSeconds));
        Assert.Equal(("/locks/", options.Class), (lease.GetString("prefix"), Type.GetType(lease.GetString("lease-class"))));
        Assert.Equal(options.RetryInterval, config.GetTimeSpan("akka.cluster.singleton.lease-retry-interval"));
        Assert.Equal(options.RetryInterval, config.GetTimeSpan("akka.cluster.sharding.lease-retry-interval"));
    }

    [Fact]
    public void Tls_options_become_the_flags_of_their_side()
    {
        var tls = new EtcdListenerTlsOptions { CertFile = File, KeyFile = File, TrustedCaFile = File, RevocationListFile = File, AllowedHostnames = { "a", "b" } };
        var options = new EtcdOptions { InitialCluster = "a=https://a:2380", ClientUrls = "https://127.0.0.1:2379", PeerTls = tls, ClientListenerTls = tls };

        var security = ConfigurationFactory.ParseString(options.ToHocon()).GetConfig("akka.etcd.security");

        Assert.Equal(
            [
                "peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth", "peer-crl-file", "peer-cert-allowed-hostname",
                "cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "client-crl-file", "client-cert-allowed-hostname",
            ],
            security.AsEnumerable().Select(static flag => flag.Key));
        Assert.Equal("a,b", security.GetString("peer-cert-allowed-hostname"));
    }

    [Fact]
    public void Invalid_typed_option_is_named()
    {
        Refused("EtcdLeaseOptions.HeartbeatTimeout", static akka => akka.WithEtcdLease(new() { HeartbeatTimeout = TimeSpan.Zero }));
        Refused("EtcdLeaseOptions.HeartbeatInterval", static akka => akka.WithEtcdLease(new() { HeartbeatInterval = TimeSpan.FromSeconds(5) }));
        Refused("EtcdDiscoveryOptions.TimeToLive", static akka => akka.WithEtcdDiscovery(static discovery => discovery.TimeToLive = TimeSpan.Zero));
        RefusedTls("PeerTls is set, but InitialCluster has no https", static etcd => etcd.InitialCluster = "a=http://a:2380");
        RefusedTls("ClientListenerTls is set, but ClientUrls has no https", static etcd => etcd.ClientListenerTls = etcd.PeerTls);
        RefusedTls("PeerTls.KeyFile is not set", static etcd => etcd.PeerTls!.KeyFile = null);
        RefusedTls("PeerTls.TrustedCaFile is not an existing file", static etcd => etcd.PeerTls!.TrustedCaFile = File + ".missing");
        RefusedTls("PeerTls needs TrustedCaFile", static etcd => etcd.PeerTls!.AllowedHostnames.Add("a"));
        RefusedTls("Security[\"peer-key-file\"]", static etcd => etcd.Security["peer-key-file"] = File);
    }

    private static AkkaConfigurationBuilder NewAkka() => new(new ServiceCollection(), "shop");

    private static void Refused(string named, Action<AkkaConfigurationBuilder> configure)
        => Assert.Contains(named, Assert.Throws<ConfigurationException>(() => configure(NewAkka())).Message, StringComparison.Ordinal);

    private static void RefusedTls(string named, Action<EtcdOptions> change) => Refused(named, akka => akka.WithEtcd(etcd =>
    {
        (etcd.DataDirectory, etcd.InitialCluster, etcd.PeerTls) = ("data", "a=https://a:2380", new() { CertFile = File, KeyFile = File });
        change(etcd);
    }));
}
