using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>Binds listeners. As in Go, <c>0.0.0.0</c> and <c>[::]</c> each accept both IPv4 and IPv6.</summary>
internal static class ListenSocket
{
    /// <summary>A bound socket that does not listen yet.</summary>
    /// <param name="siblings">
    /// The addresses that are bound along with it. A wildcard leaves the other family to a sibling on its port.
    /// </param>
    /// <param name="isShared">Whether others may listen on the port too (etcd: <c>--socket-reuse-port</c>).</param>
    /// <exception cref="SocketException">The address cannot be used.</exception>
    public static Socket Bind(EndPoint address, IEnumerable<EndPoint> siblings, bool isShared = false)
    {
        var isDualMode = false;
        if (address is IPEndPoint wildcard && TakesBothFamilies(wildcard, siblings))
        {
            isDualMode = Socket.OSSupportsIPv6;
            address = new IPEndPoint(isDualMode ? IPAddress.IPv6Any : IPAddress.Any, wildcard.Port);
        }

        var protocol = address is IPEndPoint ? ProtocolType.Tcp : ProtocolType.Unspecified;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, protocol);
        try
        {
            if (isDualMode)
            {
                socket.DualMode = true;
            }

            if (isShared && address is IPEndPoint)
            {
                SocketOptions.SharePort(socket);
            }

            socket.Bind(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>An end of an accepted connection. A dual-mode socket reports IPv4 as <c>::ffff:a.b.c.d</c>.</summary>
    [return: NotNullIfNotNull(nameof(end))]
    public static EndPoint? Unmapped(EndPoint? end) => end is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
        ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port)
        : end;

    private static bool TakesBothFamilies(IPEndPoint own, IEnumerable<EndPoint> siblings)
    {
        var isWildcard = own.Address.Equals(IPAddress.Any) || own.Address.Equals(IPAddress.IPv6Any);
        var isOtherFamilyTaken = siblings.OfType<IPEndPoint>()
            .Any(other => other.Port == own.Port && other.AddressFamily != own.AddressFamily);
        return isWildcard && !isOtherFamilyTaken;
    }
}
