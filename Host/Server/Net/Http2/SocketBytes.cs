using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>A clear-text connection that writes to its socket on the calling thread.</summary>
internal sealed class SocketBytes(ConnectionContext connection, Socket socket) : PipeBytes(connection)
{
    public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes) => socket.SendAllAsync(bytes);

    public override void EndOutput() => socket.ShutdownUnlessEnded(SocketShutdown.Send);
}
