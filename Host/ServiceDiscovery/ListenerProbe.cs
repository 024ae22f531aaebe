using System.Net;
using ActorEtcd.Host.Client.Dialing;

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
            var target = new DnsEndPoint(address.Host.Trim('[', ']'), address.Port);
            using var socket = await Dialer.ConnectAsync(target, timeout.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false;
        }
    }
}
