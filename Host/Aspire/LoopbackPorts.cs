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

    public static int Take()
    {
        var listeners = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        return Enumerable.Range(20_000, 10_000)
            .Except(listeners.Select(static listener => listener.Port))
            .Shuffle()
            .First(static port => Taken.TryAdd(port, true));
    }
}
