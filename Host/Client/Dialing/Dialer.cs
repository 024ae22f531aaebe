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
        return await AddressRace.RunAsync(
            found.Where(IsUsable),
            (ip, token) => AttemptAsync(newSocket, new IPEndPoint(ip, named.Port), token),
            TimeProvider.System,
            cancellation).ConfigureAwait(false);
    }

    /// <summary>Blocks, and works while the thread pool is starved.</summary>
    public static Socket Connect(DnsEndPoint target, CancellationToken cancellation)
    {
        // The system's resolver cannot be interrupted, only abandoned.
        var lookup = IPAddress.TryParse(target.Host, out var literal)
            ? Task.FromResult<IPAddress[]>([literal])
            : OnOwnThread(() => Dns.GetHostAddresses(target.Host)).Observed();
        Task.WaitAny([lookup], cancellation);
        return AddressRace.Run(
            lookup.GetAwaiter().GetResult().Where(IsUsable),
            (ip, token) => OnOwnThread(() => Attempt(new IPEndPoint(ip, target.Port), token)),
            cancellation);
    }

    public static async ValueTask<Stream> OpenAsync(EndPoint target, CancellationToken cancellation)
        => new NetworkStream(await ConnectAsync(target, cancellation).ConfigureAwait(false), ownsSocket: true);

    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static ValueTask<Stream> OpenAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
        => OpenAsync(context.DnsEndPoint, cancellation);

    private static bool IsUsable(IPAddress address)
        => address.AddressFamily == AddressFamily.InterNetwork || Socket.OSSupportsIPv6;

    private static Task<T> OnOwnThread<T>(Func<T> work)
        => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static Socket Attempt(IPEndPoint address, CancellationToken cancellation)
    {
        var socket = SocketFor(address);
        try
        {
            using var closing = cancellation.Register(socket.Dispose);
            socket.Connect(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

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
