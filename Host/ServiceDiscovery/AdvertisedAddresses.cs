using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Finds the addresses at which other machines reach this instance.</summary>
internal static class AdvertisedAddresses
{
    public static EndpointRecord[] Of(IServiceProvider services, EtcdRegistrationOptions options)
    {
        var listeners = options.Urls.Count > 0 ? [.. options.Urls.Select(ParseOption)] : Listeners(services);
        return listeners.Length > 0
            ? [.. listeners.Select(listener => Advertise(listener, options.Host)).Distinct()]
            : throw Invalid("Urls must be set, because no web server listens on a TCP port");
    }

    private static InvalidOperationException Invalid(string problem)
        => new($"{nameof(EtcdRegistrationOptions)}.{problem}");

    private static EndpointRecord ParseOption(string url)
        => Parse(url) ?? throw Invalid($"Urls has '{url}'; use the form http://host:port");

    // Unix sockets and named pipes have a path, and so yield null.
    private static EndpointRecord? Parse(string url) => EndpointRecord.FromAddress(
        url.Replace("://*", "://[::]", StringComparison.Ordinal).Replace("://+", "://[::]", StringComparison.Ordinal));

    private static EndpointRecord[] Listeners(IServiceProvider services)
    {
        try
        {
            EndpointRecord[] bound = [.. BoundUrls(services).Select(Parse).OfType<EndpointRecord>()];

            // A caller on another machine would take a loopback address for its own.
            EndpointRecord[] external = [.. bound.Where(static listener => !listener.IsLoopback)];
            return external.Length > 0 ? external : bound;
        }
        catch (FileNotFoundException)
        {
            // The application runs without ASP.NET Core.
            return [];
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ICollection<string> BoundUrls(IServiceProvider services)
        => services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    private static EndpointRecord Advertise(EndpointRecord listener, string? host)
    {
        host ??= listener.IsWildcard ? LocalAddress(allowsV6: listener.Host == "[::]").ToString() : listener.Host;
        var lacksBrackets = Uri.CheckHostName(host) == UriHostNameType.IPv6 && !host.StartsWith('[');
        var address = lacksBrackets ? $"[{host}]:{listener.Port}" : $"{host}:{listener.Port}";
        return EndpointRecord.FromAddress(address) is { IsWildcard: false, Scheme: null } found
            ? listener with { Host = found.Host }
            : throw Invalid($"Host is '{host}'; use a name or an IP address that callers can reach, without a port");
    }

    // An interface without a gateway is usually a bridge for local containers.
    private static IPAddress LocalAddress(bool allowsV6) => (
        from adapter in NetworkInterface.GetAllNetworkInterfaces()
        where adapter.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown
        where adapter.NetworkInterfaceType != NetworkInterfaceType.Loopback
        let properties = adapter.GetIPProperties()
        from address in properties.UnicastAddresses.Select(static unicast => unicast.Address)
        let isV6 = address.AddressFamily == AddressFamily.InterNetworkV6
        where !isV6 || (allowsV6 && !address.IsIPv6LinkLocal)
        let isLinkLocal = address.GetAddressBytes() is [169, 254, _, _]
        orderby isLinkLocal, properties.GatewayAddresses.Count == 0, isV6
        select address).FirstOrDefault(IPAddress.Loopback);
}
