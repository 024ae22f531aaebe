using System.Net.Sockets;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Finds out whether an instance still listens, without sending it anything.</summary>
internal sealed record ListenerProbe(Func<EndpointRecord, Task<bool>> AcceptsAsync)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    public static ListenerProbe Tcp { get; } = new(ConnectAsync);

    private static async Task<bool> ConnectAsync(EndpointRecord address)
    {
        try
        {
            using var timeout = new CancellationTokenSource(ConnectTimeout);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address.Host.Trim('[', ']'), address.Port, timeout.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }
}
