using System.Net;
using System.Net.Sockets;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>A socket and its stream, plain or TLS.</summary>
internal sealed record PeerLink(Socket Socket, Stream Stream) : IDisposable
{
    private const int LowAtBytes = 64 * 1024;

    private static readonly TimeSpan LingerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The level that the peer supports, and the level that the handshake put in use at both ends.</summary>
    public HandshakeLevels Levels { get; init; } = HandshakeLevels.Base;

    /// <summary>The peer's number for <see cref="Members.ProcessClaim"/>.</summary>
    public int Process { get; init; }

    /// <summary>Disables Nagle's algorithm and limits unsent bytes in the kernel, so that urgent frames are not delayed.</summary>
    /// <param name="bytesPerSecond">The kernel's pacing rate; 0 for unlimited.</param>
    public static void Prepare(Socket socket, long bytesPerSecond)
    {
        if (socket.ProtocolType == ProtocolType.Tcp)
        {
            socket.NoDelay = true;
            SocketOptions.LimitUnsentBytes(socket, LowAtBytes);
            if (bytesPerSecond > 0)
            {
                SocketOptions.LimitRate(socket, (int)Math.Min(bytesPerSecond, int.MaxValue));
            }
        }
    }

    /// <summary>Sets the source address of an outgoing connection, unless it is null or of another address family.</summary>
    public static void BindSource(Socket socket, IPAddress? source)
    {
        if (source?.AddressFamily == socket.AddressFamily)
        {
            socket.Bind(new IPEndPoint(source, 0));
        }
    }

    /// <summary>Enforces the handshake timeout by closing the socket, which unblocks any read.</summary>
    public static CancellationTokenSource Limit(Socket socket, TimeSpan within)
    {
        var limit = new CancellationTokenSource(within);
        limit.Token.Register(socket.Dispose);
        return limit;
    }

    /// <summary>
    /// Lingers so that the peer can read the last response. Closing a socket with unread input resets it and may discard that response.
    /// </summary>
    public static void Linger(Socket socket)
    {
        try
        {
            using var limit = Limit(socket, LingerTimeout);
            socket.Shutdown(SocketShutdown.Send);
            Span<byte> ignored = stackalloc byte[1024];
            while (socket.Receive(ignored) > 0)
            {
            }
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
        }
    }

    public void Dispose()
    {
        Stream.Dispose();
        Socket.Dispose();
    }
}
