using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

public sealed class IdlePeerConnectionsSpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public void Address_with_the_most_connections_loses_its_oldest_and_unfinished_threads_are_bounded()
    {
        using Socket member = Tcp(), first = Tcp(), second = Tcp(), third = Tcp(), fourth = Tcp();
        var pending = new PendingConnections(2);
        Assert.True(pending.TryAdd(member, IPAddress.IPv6Loopback));
        Assert.All([first, second, third], socket => Assert.True(pending.TryAdd(socket, IPAddress.Loopback)));

        Assert.Equal([false, true, true, false], new[] { member, first, second, third }.Select(static socket => socket.SafeHandle.IsClosed));
        Assert.False(pending.TryAdd(fourth, IPAddress.Loopback));
        pending.Remove(first);
        Assert.True(pending.TryAdd(fourth, IPAddress.Loopback));
    }

    [Fact]
    public async Task Connections_that_send_nothing_give_way_to_a_newer_one()
    {
        using var dir = new TempDir();
        var hocon = Path.Combine(dir.Path, "peers.conf");
        await File.WriteAllTextAsync(hocon, "akka.remote.etcd { handshake-timeout = 600s, handshakes-max = 4 }");
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--hocon-file", hocon);
        Socket[] idle = [.. Enumerable.Range(0, 4).Select(static _ => Tcp())];
        try
        {
            foreach (var socket in idle)
            {
                await socket.ConnectAsync(IPAddress.Loopback, server.Process.Settings.PeerPort);
            }

            using var http = new HttpClient { Timeout = Within };
            Assert.Contains("etcdserver", await http.GetStringAsync(new Uri($"{server.Process.Settings.PeerUrl}/version")), StringComparison.Ordinal);

            // The limit still holds: the oldest was closed or reset.
            var end = await Record.ExceptionAsync(() => idle[0].ReceiveAsync(new byte[1]).WaitAsync(Within));
            Assert.True(end is null or SocketException, end?.Message);
        }
        finally
        {
            Array.ForEach(idle, static socket => socket.Dispose());
        }
    }

    private static Socket Tcp() => new(SocketType.Stream, ProtocolType.Tcp);
}
