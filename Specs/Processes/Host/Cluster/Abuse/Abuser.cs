using System.Net;
using System.Net.Sockets;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>Sends the same bytes on several connections, from a loopback address of its own, and never reads.</summary>
internal sealed class Abuser : IAsyncDisposable
{
    private static readonly IPEndPoint Source = new(IPAddress.Parse("127.0.0.2"), 0);

    private readonly List<Socket> _sockets = [];
    private readonly List<Task> _sends = [];

    /// <summary>Returns once all connections are open. The member may stop reading, so the bytes are sent in the background.</summary>
    public async Task StartAsync(MemberProcess member, int connections, byte[] bytes)
    {
        for (int count = 0; count < connections; count++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
            _sockets.Add(socket);
            socket.Bind(Source);
            await socket.ConnectAsync(IPAddress.Loopback, member.Settings.ClientPort);
            _sends.Add(socket.SendAsync(bytes));
        }
    }

    public async ValueTask DisposeAsync()
    {
        _sockets.ForEach(static socket => socket.Close(timeout: 0));
        await Task.WhenAll(_sends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
