using System.Net.Sockets;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Server;

/// <summary>Checks that the ports are free before anything is written, because a member keeps the URLs that it bootstrapped with.</summary>
internal static class ListenPorts
{
    /// <exception cref="ListenException">One of the addresses cannot be listened on.</exception>
    public static void CheckFree(IEnumerable<EtcdUrl> urls, bool mayBeShared = false)
    {
        EtcdUrl[] all = [.. urls];
        foreach (var url in all)
        {
            if (url.IsSocket)
            {
                SocketFile.Free(url.ToListenEndPoint());
                continue;
            }

            var endPoint = url.ToBindEndPoint();
            try
            {
                ListenSocket.Bind(endPoint, all.Select(static one => one.ToListenEndPoint()), mayBeShared).Dispose();
            }
            catch (SocketException error)
            {
                throw new ListenException(endPoint, error);
            }
        }
    }
}
