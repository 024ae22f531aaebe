using System.Net.Sockets;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>Decides which failures count against an endpoint. None that a client can cause may, because all clients would lose it.</summary>
internal static class ConnectFailure
{
    /// <summary>Whether this machine lacks descriptors, memory or ports, which says nothing about the endpoint.</summary>
    public static bool IsLocal(Exception? failure) => failure is SocketException
    {
        SocketErrorCode: SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable or SocketError.AddressNotAvailable or SocketError.AddressAlreadyInUse,
    };

    /// <summary>Whether an HTTP request failed because the endpoint accepted no connection, in time or at all, or failed the TLS handshake.</summary>
    public static bool IsUnreachable(Exception failure) => failure switch
    {
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError }
            => !IsLocal(failure.InnerException),
        _ => failure is OperationCanceledException { InnerException: TimeoutException },
    };
}
