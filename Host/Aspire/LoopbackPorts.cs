using System.Collections.Concurrent;
using System.Net.NetworkInformation;

namespace Aspire.Hosting;

/// <summary>
/// Chooses ports below the range that systems give to outgoing connections, which could otherwise take a member's port
/// while it is stopped.
/// </summary>
internal static class LoopbackPorts
{
    private static readonly ConcurrentDictionary<int, bool> Taken = new();

    public static int ForClients() => Take(first: 20_000);

    /// <summary>These outlive the run, so no later run may give them to clients.</summary>
    public static int ForPeers() => Take(first: 25_000);

    private static int Take(int first)
    {
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        return Enumerable.Range(first, 5_000)
            .Except(listeners.Select(static listener => listener.Port))
            .Shuffle()
            .First(static port => Taken.TryAdd(port, true));
    }
}
