using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Finds the addresses at which other machines reach this instance.</summary>
internal sealed class AdvertisedAddresses
{
    private const string TestServer = "Microsoft.AspNetCore.TestHost.TestServer";

    private readonly MachineAddresses _machine;
    private readonly EndpointRecord[] _listeners;
    private readonly EndpointRecord[] _bound;
    private readonly string _owner;
    private readonly IPNetwork? _subnet;
    private readonly string? _host;
    private bool _hadNetwork;

    /// <param name="options">Validated options.</param>
    /// <param name="owner">Marks the addresses that only this process can have.</param>
    public AdvertisedAddresses(IServiceProvider services, EtcdRegistrationOptions options, string owner)
    {
        _machine = services.GetService<MachineAddresses>() ?? MachineAddresses.OfInterfaces;
        _subnet = options.Subnet is null ? null : IPNetwork.Parse(options.Subnet);
        _host = options.Host is null ? null : ParseHost(options.Host);
        (IsInMemory, var bound) = WebServerOf(services);
        _listeners = options.Urls.Count > 0 ? [.. InSubnet(options.Urls)] : Choose([.. InSubnet(bound)]);
        _owner = owner;

        // Without a web server, a wildcard stands for a listener of the application's own.
        _bound = bound.Count > 0 || IsInMemory
            ? [.. bound.Select(ParseUrl).OfType<EndpointRecord>()]
            : [.. _listeners.Where(static url => url.IsWildcard)];
    }

    /// <summary>Whether the web server is that of <c>WebApplicationFactory</c>.</summary>
    public bool IsInMemory { get; }

    public bool HasSeveralPortsOfOneScheme => _listeners.DistinctBy(static url => (url.Scheme, url.Port)).Count()
        > _listeners.DistinctBy(static url => url.Scheme).Count();

    // Unix sockets and named pipes have a path, and so yield null.
    public static EndpointRecord? ParseUrl(string url) => EndpointRecord.FromAddress(
        url.Replace("://*", "://[::]", StringComparison.Ordinal).Replace("://+", "://[::]", StringComparison.Ordinal));

    public static string? ParseHost(string host)
    {
        var lacksBrackets = Uri.CheckHostName(host) == UriHostNameType.IPv6 && !host.StartsWith('[');
        var address = EndpointRecord.FromAddress(lacksBrackets ? $"[{host}]:1" : $"{host}:1");
        return address is { IsWildcard: false, Scheme: null } ? address.Host : null;
    }

    public EndpointRecord[] Current() => [.. _listeners.Select(Advertise).OfType<EndpointRecord>().Distinct()];

    private static EndpointRecord[] Choose(EndpointRecord[] bound)
    {
        // A caller on another machine would take a loopback address for its own.
        EndpointRecord[] external = [.. bound.Where(static listener => !listener.IsLoopback)];
        return external.Length > 0 ? external : bound;
    }

    private static (bool IsInMemory, ICollection<string> Urls) WebServerOf(IServiceProvider services)
    {
        try
        {
            return InspectServer(services);
        }
        catch (FileNotFoundException)
        {
            // The application runs without ASP.NET Core.
            return (false, []);
        }
    }

    // The test server lists the configured URLs although it binds none.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (bool IsInMemory, ICollection<string> Urls) InspectServer(IServiceProvider services)
    {
        var server = services.GetService<IServer>();
        var isInMemory = server?.GetType().FullName == TestServer;
        return (isInMemory, isInMemory ? [] : server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? []);
    }

    private IEnumerable<EndpointRecord> InSubnet(IEnumerable<string> urls)
        => urls.Select(ParseUrl).OfType<EndpointRecord>().Where(url => _subnet is not { } subnet
            || url.IsWildcard || (IPAddress.TryParse(url.Host, out var address) && subnet.Contains(address)));

    private EndpointRecord? Advertise(EndpointRecord listener)
    {
        var host = _host ?? (listener.IsWildcard ? LocalHost(allowsV6: listener.Host == "[::]") : listener.Host);
        var address = host is null ? null : listener with { Host = host };
        return address is not null && IsBound(address) ? address with { Owner = _owner } : address;
    }

    // Any other address may be that of a proxy, which several services share.
    private bool IsBound(EndpointRecord address) => _bound.Any(listener => listener.Port == address.Port
        && (listener.IsWildcard ? IsOfMachine(address) : listener.Host == address.Host));

    private bool IsOfMachine(EndpointRecord address) => address.IsLoopback
        || address.Host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(address.Host, out var given) && _machine.List().Contains(given));

    private string? LocalHost(bool allowsV6)
    {
        // Loopback suits a machine without a network. One that has lost its network would send callers to themselves.
        var found = (_hadNetwork ? _machine.List() : _machine.List().Append(IPAddress.Loopback))
            .Where(address => allowsV6 || address.AddressFamily == AddressFamily.InterNetwork)
            .FirstOrDefault(address => _subnet?.Contains(address) ?? true);
        _hadNetwork |= found is not null && !IPAddress.IsLoopback(found);
        return found is null ? null : ParseHost(found.ToString());
    }
}
