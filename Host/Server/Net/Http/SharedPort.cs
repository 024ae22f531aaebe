using System.Net;
using System.Net.Sockets;
using ActorEtcd.Persistence.Platform;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>Sockets on ports that others may listen on too; the kernel shares out the connections (etcd: <c>--socket-reuse-port</c>).</summary>
internal static class SharedPort
{
    /// <summary>A bound socket that does not listen yet.</summary>
    /// <exception cref="SocketException">The address cannot be used, or this is not Linux.</exception>
    public static Socket Bind(EndPoint address)
    {
        if (address is not IPEndPoint)
        {
            return SocketTransportOptions.CreateDefaultBoundListenSocket(address);
        }

        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            SocketOptions.SharePort(socket);
            if (address is IPEndPoint { Address: var ip } && ip.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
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
}
