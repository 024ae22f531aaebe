using System.Buffers;
using System.Net.Sockets;
using ActorEtcd.Host.Member.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Polling;

/// <summary>Creates Kestrel connections for sockets that Kestrel did not accept.</summary>
/// <param name="blocks">Kestrel's block pool. Chunked responses fail with the shared pool, which such connections get by default.</param>
internal sealed class KestrelPipes(MemoryPool<byte> blocks, ILogger logger) : IMemoryPoolFeature, IDisposable
{
    /// <summary>Input that nobody has examined is not charged to a budget, so it is kept small.</summary>
    private const int ReadAheadBytes = 64 * 1024;

    private readonly SocketConnectionContextFactory _connections = new(new SocketConnectionFactoryOptions { MaxReadBufferSize = ReadAheadBytes }, logger);

    public MemoryPool<byte> MemoryPool => blocks;

    public ConnectionContext Create(Socket socket)
    {
        ConnectionContext connection = _connections.Create(socket);
        connection.LocalEndPoint = ListenSocket.Unmapped(connection.LocalEndPoint);
        connection.RemoteEndPoint = ListenSocket.Unmapped(connection.RemoteEndPoint);
        connection.Features.Set<IMemoryPoolFeature>(this);
        return connection;
    }

    public void Dispose()
    {
        _connections.Dispose();
        blocks.Dispose();
    }
}
