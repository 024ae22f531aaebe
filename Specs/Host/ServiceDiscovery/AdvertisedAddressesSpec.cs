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
    [InlineData("http://unix:/run/a", null, "Urls must be set")]
    [InlineData("http://[::]:1", "0.0.0.0", "Host is '0.0.0.0'")]
    [InlineData("http://[::]:1", "a.test:80", "Host is 'a.test:80'")]
    public void Unusable_address_names_the_option(string bound, string? host, string message) => Assert.Contains(
        message,
        Assert.Throws<InvalidOperationException>(() => Advertised(bound, new() { Host = host })).Message,
        StringComparison.Ordinal);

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
    private static EndpointRecord[] Advertised(string bound, EtcdRegistrationOptions options)
    {
        using var app = WebHosts.NewBuilder().Build();
        Array.ForEach(bound.Split(), app.Urls.Add);
        return AdvertisedAddresses.Of(app.Services, options);
    }
}
