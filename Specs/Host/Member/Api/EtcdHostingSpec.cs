using ActorEtcd.Client;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public class EtcdHostingSpec
{
    [Theory]
    [InlineData("akka.etcd.coordination.lease-class", "ActorEtcd.Client.EtcdLease")]
    [InlineData("akka.discovery.etcd.class", "ActorEtcd.Client.EtcdServiceDiscovery")]
    public void Classes_that_other_modules_make_are_named_before_any_extension_starts(string key, string name)
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithEtcd(static etcd => etcd.DataDirectory = "data");

        var found = Type.GetType(builder.Configuration.Value.GetString(key));

        Assert.Equal(name, found?.FullName);
    }

    [Fact]
    public void Lease_that_the_application_configures_stays_as_it_is()
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "shop")
            .AddHocon("akka.etcd.coordination.heartbeat-timeout = 6s", HoconAddMode.Prepend)
            .WithEtcd(static etcd => etcd.DataDirectory = "data");

        Assert.Equal(TimeSpan.FromSeconds(6), builder.Configuration.Value.GetTimeSpan("akka.etcd.coordination.heartbeat-timeout"));
    }
}
