using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.TestKit;

/// <summary>
/// The URLs that members listen on: Unix sockets on Linux, which nothing else can take while a member is down, and loopback ports
/// elsewhere, where such sockets are missing or their paths too short.
/// </summary>
internal sealed class MemberUrls
{
    // Below the ports that any system assigns to outgoing connections.
    private const int FirstPort = 30_000;
    private const int Ports = 2_768;

    private static int LastOffset = Random.Shared.Next(Ports);

    private readonly ConcurrentDictionary<string, int> _ports = new();

    /// <summary>The same path always gets the same URL.</summary>
    public string Of(string socketPath) =>
        Os.IsLinux ? $"unix://{socketPath}" : $"http://127.0.0.1:{_ports.GetOrAdd(socketPath, static _ => FreePort())}";

    private static int FreePort()
    {
        for (var tried = 0; tried < Ports; tried++)
        {
            var port = FirstPort + (Interlocked.Increment(ref LastOffset) % Ports);
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ExclusiveAddressUse = true };
            try
            {
                probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
                return port;
            }
            catch (SocketException)
            {
                // It is in use.
            }
        }

        throw new IOException($"no loopback port from {FirstPort} to {FirstPort + Ports - 1} is free; dispose the clusters of earlier tests");
    }
}
