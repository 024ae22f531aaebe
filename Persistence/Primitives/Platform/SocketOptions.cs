using System.Net.Sockets;

namespace ActorEtcd.Persistence.Platform;

/// <summary>Linux socket options for which .NET has no constants. Those that only tune a connection do nothing elsewhere.</summary>
internal static class SocketOptions
{
    private const int SocketLevel = 1;
    private const int TcpLevel = 6;
    private const int TcpSynCount = 7;
    private const int TcpInfo = 11;
    private const int ReusePort = 15;
    private const int TcpNotSentLowAt = 25;
    private const int MaxPacingRate = 47;

    public static void LimitSynRetries(Socket socket, int retries) => Set(socket, TcpLevel, TcpSynCount, retries);

    public static void LimitUnsentBytes(Socket socket, int bytes) => Set(socket, TcpLevel, TcpNotSentLowAt, bytes);

    public static void LimitRate(Socket socket, int bytesPerSecond) => Set(socket, SocketLevel, MaxPacingRate, bytesPerSecond);

    /// <summary>Lets other sockets listen on the same port.</summary>
    /// <exception cref="SocketException">This is not Linux.</exception>
    public static void SharePort(Socket socket)
    {
        if (!Os.IsLinux)
        {
            throw new SocketException((int)SocketError.OperationNotSupported);
        }

        Set(socket, SocketLevel, ReusePort, 1);
    }

    /// <summary>How often in a row TCP has repeated data or a probe in vain; 0 if that is unknown.</summary>
    public static int UnansweredRepeats(Socket socket)
    {
        // The state, the state of congestion control, the retransmissions and the probes.
        Span<byte> info = stackalloc byte[4];
        try
        {
            return Os.IsLinux && socket.GetRawSocketOption(TcpLevel, TcpInfo, info) == info.Length
                ? Math.Max(info[2], info[3])
                : 0;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return 0;
        }
    }

    private static void Set(Socket socket, int level, int name, int value)
    {
        if (Os.IsLinux)
        {
            socket.SetRawSocketOption(level, name, BitConverter.GetBytes(value));
        }
    }
}
