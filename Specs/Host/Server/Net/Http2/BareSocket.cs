using System.Net.Sockets;
using ActorEtcd.Host.Server.Net.Http2;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>A connection's bytes without the listener's polling.</summary>
internal sealed class BareSocket(Socket socket) : IByteStream
{
    public ValueTask<int> ReceiveAsync(Memory<byte> buffer) => socket.ReceiveAsync(buffer);

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes) => socket.SendAllAsync(bytes);

    public void EndOutput() => socket.ShutdownUnlessEnded(SocketShutdown.Send);

    public void Close() => socket.ShutdownUnlessEnded(SocketShutdown.Receive);

    public void Abort() => socket.Dispose();
}
