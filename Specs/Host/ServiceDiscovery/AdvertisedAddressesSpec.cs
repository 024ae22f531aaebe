using System.Net;
using System.Net.NetworkInformation;
using ActorEtcd.Client;
using ActorEtcd.Host.ServiceDiscovery;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.ServiceDiscovery;

public sealed class AdvertisedAddressesSpec
{
    [Theory]
    [InlineData("http://0.0.0.0:80")]
    [InlineData("http://[::]:80")]
    [InlineData("http://*:80")]
    [InlineData("http://+")]
    public void Wildcard_becomes_an_address_of_this_machine(string bound) => Assert.Contains(
        IPAddress.Parse(Assert.Single(Advertised(bound, new())).Host),
        NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(static adapter => adapter.GetIPProperties().UnicastAddresses, static (_, one) => one.Address));

    [Theory]
    [InlineData("http://localhost:1 https://[::1]:2", null, "/http/localhost:1 /https/[::1]:2")]
    [InlineData("http://127.0.0.1:1 http://192.0.2.1:2 http://unix:/run/a http://pipe:/a", null, "/http/192.0.2.1:2")]
    [InlineData("https://[::]:443 https://0.0.0.0:443", "a.test", "/https/a.test:443")]
    [InlineData("http://[::]:1", "2001:db8::1", "/http/[2001:db8::1]:1")]
    public void Listeners_that_callers_can_reach_are_registered(string bound, string? host, string keys)
        => Assert.Equal(keys.Split(), Advertised(bound, new() { Host = host }).Select(static one => one.KeyBelow("")));

    [Fact]
    public void Given_urls_replace_the_listeners() => Assert.Equal(
        "a.test:2", Assert.Single(Advertised("http://[::]:1", new() { Urls = { "http://a.test:2" } })).Address);

    [Theory]
    [InlineData("http://[::]:1", "10.0.0.0/16", "10.0.0.7:1")]
    [InlineData("http://[::]:1", "2001:db8::/32", "[2001:db8::7]:1")]
    [InlineData("http://0.0.0.0:1", "2001:db8::/32", "")]
    [InlineData("http://172.18.0.2:1 http://10.0.0.7:2", "10.0.0.0/16", "10.0.0.7:2")]
    [InlineData("http://localhost:1", "10.0.0.0/16", "")]
    [InlineData("http://unix:/run/a", null, "")]
    public void Only_addresses_in_the_subnet_are_registered(string bound, string? subnet, string expected)
    {
        var machine = new MachineAddresses(() => "172.18.0.2 10.0.0.7 2001:db8::7".Split().Select(IPAddress.Parse));

        Assert.Equal(expected, Advertised(bound, new() { Subnet = subnet }, machine).SingleOrDefault()?.Address ?? "");
    }

    [Theory]
    [InlineData("", "http://*:80", "us")]
    [InlineData("", "http://proxy.test", null)]
    [InlineData("http://[::]:1", "http://*:80", null)]
    [InlineData("http://[::]:1", "http://127.0.0.1:1", "us")]
    [InlineData("http://192.0.2.1:1", "http://192.0.2.1:1", "us")]
    [InlineData("http://127.0.0.1:1", "http://192.0.2.1:1", null)]
    public void Given_url_has_an_owner_only_if_it_is_bound(string bound, string url, string? owner)
        => Assert.Equal(owner, Assert.Single(Advertised(bound, new() { Urls = { url } })).Owner);

    [Theory]
    [InlineData("192.0.2.1", "us")]
    [InlineData("192.0.2.2", null)]
    [InlineData("proxy.test", null)]
    public void Given_host_has_an_owner_only_if_it_is_local(string host, string? owner)
    {
        var machine = new MachineAddresses(static () => [IPAddress.Parse("192.0.2.1")]);

        Assert.Equal(owner, Assert.Single(Advertised("http://[::]:1", new() { Host = host }, machine)).Owner);
    }

    [Theory]
    [InlineData("")]
    [InlineData("shop/cart")]
    [InlineData("http://cart")]
    public void Name_that_is_no_host_is_refused(string name)
        => Assert.Throws<ArgumentException>(() => new ServiceCollection().AddEtcdServiceRegistration(name));

    [Fact]
    public void Name_of_an_endpoint_is_accepted()
        => Assert.NotEmpty(new ServiceCollection().AddEtcdServiceRegistration("_admin.cart"));

    // The server is never started, so nothing is bound.
    private static EndpointRecord[] Advertised(
        string bound, EtcdRegistrationOptions options, MachineAddresses? machine = null)
    {
        var builder = WebHosts.NewBuilder();
        builder.Services.AddSingleton(machine ?? MachineAddresses.OfInterfaces);
        using var app = builder.Build();
        Array.ForEach(bound.Split(' ', StringSplitOptions.RemoveEmptyEntries), app.Urls.Add);
        return new AdvertisedAddresses(app.Services, options, owner: "us").Current();
    }
}
