using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Client.Dialing;

/// <summary>
/// Connects to any address of a name. .NET tries them in turn, and so never gets past one that does not respond.
/// Failures are <see cref="SocketException"/>s.
/// </summary>
internal static class Dialer
{
    public static Socket SocketFor(EndPoint address) => address is UnixDomainSocketEndPoint
        ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
        : new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    public static Task<Socket> ConnectAsync(EndPoint target, CancellationToken cancellation)
        => ConnectAsync(target, SocketFor, cancellation);

    /// <param name="newSocket">Makes the socket for one address.</param>
    public static async Task<Socket> ConnectAsync(
        EndPoint target, Func<EndPoint, Socket> newSocket, CancellationToken cancellation)
    {
        if (target is not DnsEndPoint named)
        {
            return await AttemptAsync(newSocket, target, cancellation).ConfigureAwait(false);
        }

        // The system's resolver ignores the token once it has begun.
        var found = IPAddress.TryParse(named.Host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(named.Host, cancellation).Observed().WaitAsync(cancellation)
                .ConfigureAwait(false);
        var usable = found.Where(static ip => ip.AddressFamily == AddressFamily.InterNetwork || Socket.OSSupportsIPv6);
        return await AddressRace.RunAsync(
            usable,
            (ip, token) => AttemptAsync(newSocket, new IPEndPoint(ip, named.Port), token),
            TimeProvider.System,
            cancellation).ConfigureAwait(false);
    }

    public static async ValueTask<Stream> OpenAsync(EndPoint target, CancellationToken cancellation)
        => new NetworkStream(await ConnectAsync(target, cancellation).ConfigureAwait(false), ownsSocket: true);

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static ValueTask<Stream> OpenAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
        => OpenAsync(context.DnsEndPoint, cancellation);

    private static async Task<Socket> AttemptAsync(
        Func<EndPoint, Socket> newSocket, EndPoint address, CancellationToken cancellation)
    {
        var socket = newSocket(address);
        try
        {
            await socket.ConnectAsync(address, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
