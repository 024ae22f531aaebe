using System.Net.Sockets;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Server;

/// <summary>Checks that the ports are free before anything is written, because a member keeps the URLs that it bootstrapped with.</summary>
internal static class ListenPorts
{
    /// <exception cref="ListenException">One of the addresses cannot be listened on.</exception>
    public static void CheckFree(IEnumerable<EtcdUrl> urls, bool mayBeShared = false)
    {
        foreach (var url in urls)
        {
            if (url.IsSocket)
            {
                SocketFile.Free(url.ToListenEndPoint());
                continue;
            }

            var endPoint = url.ToBindEndPoint();
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                if (mayBeShared)
                {
                    SocketOptions.SharePort(socket);
                }

                socket.Bind(endPoint);
            }
            catch (SocketException error)
            {
                throw new ListenException(endPoint, error);
            }
        }
    }
}
