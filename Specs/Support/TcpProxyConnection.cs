using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace ActorEtcd.Specs.Support;

/// <summary>One connection through a <see cref="TcpProxy"/>.</summary>
internal sealed class TcpProxyConnection(Socket client, TcpRoute route, Action<TcpProxyConnection> onClosed) : IDisposable
{
    private const int ChunkBytes = 64 * 1024;
    private const int ChunksMax = 64;

    private readonly Socket _server = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private volatile bool _isBroken;
    private volatile bool _isClientMuted;

    public TcpRoute Route => route;

    /// <summary>Forwards both directions until either end closes, and then closes the other, unless the connection is broken.</summary>
    public async Task ForwardAsync(int target)
    {
        try
        {
            client.NoDelay = true;

            // The TCP handshake crosses the link too.
            await route.ToServer.Open;
            await _server.ConnectAsync(IPAddress.Loopback, target);
            await Task.WhenAny(PumpAsync(client, _server, route.ToServer), PumpAsync(_server, client, route.ToClient));
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The server is down, or the connection was closed meanwhile.
        }

        if (!_isBroken)
        {
            Dispose();
        }
    }

    public void MuteClient() => _isClientMuted = true;

    /// <summary>Stops forwarding for good. Disposing a socket that has a pending read, without a shutdown, sends a reset.</summary>
    public void Break(bool resetsClient, bool resetsServer)
    {
        _isBroken = true;
        (resetsClient ? client : null)?.Dispose();
        (resetsServer ? _server : null)?.Dispose();
        if (resetsClient && resetsServer)
        {
            onClosed(this);
        }
    }

    /// <summary>Closes both ends gracefully, so that forwarded bytes still arrive.</summary>
    public void Dispose()
    {
        Shutdown(client);
        Shutdown(_server);
        client.Dispose();
        _server.Dispose();
        onClosed(this);
    }

    private static void Shutdown(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // It is closed already, or was never connected.
        }
    }

    /// <summary>Reads ahead of the writes, so that a delay adds latency without limiting throughput.</summary>
    private async Task PumpAsync(Socket source, Socket sink, TcpLink link)
    {
        var chunks = Channel.CreateBounded<(long ReadAt, byte[] Bytes)>(ChunksMax);
        _ = ReadAsync(source, link, chunks.Writer);
        try
        {
            await foreach ((long readAt, byte[] bytes) in chunks.Reader.ReadAllAsync())
            {
                TimeSpan left = link.Delay - Stopwatch.GetElapsedTime(readAt);
                if (left > TimeSpan.Zero)
                {
                    await Task.Delay(left);
                }

                await link.Open;
                if (_isBroken)
                {
                    return;
                }

                await sink.SendAsync(bytes.AsMemory());
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            // The receiver has closed.
        }
        finally
        {
            chunks.Writer.TryComplete();
        }
    }

    // A total loss is waited out here, because no read would complete to notice its end.
    private async Task<int> ApplyLossAsync(TcpLink link)
    {
        while (true)
        {
            var (own, toServer, toClient) = (link.LossPercent, route.ToServer.LossPercent, route.ToClient.LossPercent);
            PacketLoss.Set(client, toServer);
            PacketLoss.Set(_server, toClient);
            if (Math.Max(toServer, toClient) < 100)
            {
                return own;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }
    }

    private async Task ReadAsync(Socket source, TcpLink link, ChannelWriter<(long ReadAt, byte[] Bytes)> chunks)
    {
        var buffer = new byte[ChunkBytes];
        int lossPercent = 0;
        try
        {
            while (await source.ReceiveAsync(buffer.AsMemory()) is > 0 and var count && !_isBroken)
            {
                if (!(_isClientMuted && source == client))
                {
                    await chunks.WriteAsync((Stopwatch.GetTimestamp(), buffer[..count]));

                    // A blocked link reads no further, so the sender's buffers fill.
                    await link.Open;
                }

                if (lossPercent != link.LossPercent)
                {
                    lossPercent = await ApplyLossAsync(link);
                }

                if (link.BytesPerSecond is > 0 and var rate)
                {
                    // Otherwise the kernel would queue many seconds of traffic.
                    source.ReceiveBufferSize = 2 * ChunkBytes;
                    await Task.Delay(TimeSpan.FromSeconds((double)count / rate));
                }
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException or ChannelClosedException)
        {
            // Either end has closed.
        }
        finally
        {
            chunks.TryComplete();
        }
    }
}
