using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Lists the machine's current addresses, first those that other machines most likely reach.</summary>
internal sealed record MachineAddresses(Func<IEnumerable<IPAddress>> List)
{
    // An interface without a gateway is usually a bridge for local containers.
    public static MachineAddresses OfInterfaces { get; } = new(static () =>
        from adapter in NetworkInterface.GetAllNetworkInterfaces()
        where adapter.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown
        where adapter.NetworkInterfaceType != NetworkInterfaceType.Loopback
        let properties = adapter.GetIPProperties()
        from address in properties.UnicastAddresses.Select(static unicast => unicast.Address)
        where !address.IsIPv6LinkLocal
        let isV6 = address.AddressFamily == AddressFamily.InterNetworkV6
        let isLinkLocal = address.GetAddressBytes() is [169, 254, _, _]
        orderby isLinkLocal, properties.GatewayAddresses.Count == 0, isV6
        select address);
}
