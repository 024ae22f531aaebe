using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using AkkaDiscovery = Akka.Discovery.Discovery;

namespace ActorEtcd.Specs.Host.Member.Hosting;

public sealed class SelfRegistrationSpec
{
    private const string Bootstrap = "akka.management.cluster.bootstrap.contact-point-discovery";

    [Fact]
    public async Task Instance_registers_again_after_a_deletion_or_the_loss_of_its_lease_and_deregisters_at_shutdown()
    {
        const string Key = "/apps/web-shop/http/[::1]:8080";
        using var data = new TempDir();
        long? left = null;
        var builder = TestHosts.WithNode(data, static akka => akka.WithEtcdDiscovery(static discovery =>
            (discovery.Prefix, discovery.PortName, discovery.Host, discovery.Port, discovery.TimeToLive) = ("/apps/", "http", "::1", 8080, TimeSpan.FromHours(1))));

        await builder.RunAsync(async services =>
        {
            var (system, etcd) = (services.GetRequiredService<ActorSystem>(), services.GetRequiredService<Etcd>());
            Task<EtcdEntry> RegisteredAsync() => Poll.UntilAsync("the registration", Application.WaitTimeout, () => etcd.GetAsync(Key));

            var first = await RegisteredAsync();
            var found = Assert.Single((await AkkaDiscovery.Get(system).Default.Lookup("web-shop", Application.WaitTimeout)).Addresses);
            Assert.Equal(("::1", 8080), (found.Host, found.Port));

            await etcd.DeleteAsync(Key);
            var second = await RegisteredAsync();
            Assert.True(second.CreateRevision > first.CreateRevision);

            await (await etcd.Node).LeaseRevokeAsync(second.Lease);
            Assert.DoesNotContain((await RegisteredAsync()).Lease, new[] { second.Lease, LeaseId.None });

            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseServiceUnbind, "count", async () =>
            {
                left = await etcd.CountAsync(EtcdRange.All);
                return Done.Instance;
            });
        });

        Assert.Equal(0, left);
    }

    [Theory]
    [InlineData("service-name = \"<service-name>\", port-name = \"\"", "web-shop", null)]
    [InlineData("service-name = shop, port-name = management", "shop", "management")]
    [InlineData("service-name = shop, service-namespace = test", "shop.test", null)]
    [InlineData("service-name = shop, effective-name = store", "store", null)]
    public void Names_are_those_that_cluster_bootstrap_looks_up(string settings, string service, string? portName)
        => Assert.Equal((service, portName), new EtcdDiscoveryOptions().NamesIn(ConfigurationFactory.ParseString($"{Bootstrap} {{ {settings} }}"), "Web_Shop"));

    [Theory]
    [InlineData("hostname = \"<hostname>\", port = 8558", "EtcdDiscoveryOptions.Host or akka.management.http.hostname")]
    [InlineData("hostname = \"0.0.0.0\", port = 8558", "EtcdDiscoveryOptions.Host")]
    [InlineData("hostname = localhost, port = 0", "EtcdDiscoveryOptions.Port or akka.management.http.port")]
    public async Task Address_that_others_cannot_use_fails_the_start(string settings, string named)
    {
        using var data = new TempDir();
        var builder = TestHosts.WithNode(data, akka => akka.WithEtcdDiscovery().AddHocon($"akka.management.http {{ {settings} }}", HoconAddMode.Prepend));

        Assert.Contains(named, (await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync())).Message, StringComparison.Ordinal);
    }
}
