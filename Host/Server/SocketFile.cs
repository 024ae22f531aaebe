using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Server;

/// <summary>The file of a Unix socket listener.</summary>
internal static class SocketFile
{
    /// <summary>Removes a stale socket file. Unlike etcd, it keeps a live socket and any other kind of file.</summary>
    /// <exception cref="ListenException">Another process listens on the socket.</exception>
    public static void Free(EndPoint endPoint)
    {
        var path = endPoint.ToString()!;
        if (!File.Exists(path))
        {
            return;
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(endPoint);
            throw new ListenException(endPoint, new SocketException((int)SocketError.AddressAlreadyInUse));
        }
        catch (SocketException)
        {
            if (!IsPlainFile(path))
            {
                File.Delete(path);
            }
        }
    }

    // A socket can be bound and connected to, but not opened.
    private static bool IsPlainFile(string path)
    {
        try
        {
            using var _ = File.OpenHandle(path);
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
