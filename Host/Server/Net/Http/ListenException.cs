using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>A listen address cannot be bound: it is in use, not local, or not permitted.</summary>
internal sealed class ListenException(EndPoint endPoint, Exception inner)
    : Exception($"listen {(endPoint is UnixDomainSocketEndPoint ? "unix" : "tcp")} {endPoint}: {Reason(inner)}", inner)
{
    private static string Reason(Exception error) => error switch
    {
        Microsoft.AspNetCore.Connections.AddressInUseException => "bind: address already in use",
        SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse }
            => "bind: address already in use",
        SocketException socket => $"bind: {socket.Message}",
        _ => error.Message,
    };
}
