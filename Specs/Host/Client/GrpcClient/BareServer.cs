using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Specs.Host.Client.GrpcClient;

/// <summary>A minimal HTTP/2 server that can be configured to acknowledge pings and to respond to calls with an empty message.</summary>
internal sealed class BareServer : IAsyncDisposable
{
    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;
    private const byte DataType = 0;
    private const byte HeadersType = 1;
    private const byte SettingsType = 4;
    private const byte PingType = 6;
    private const byte Ack = 1;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;

    // HPACK: ":status: 200" as an indexed field, "grpc-status: 0" as a literal.
    private static readonly byte[] Headers = [0x88];
    private static readonly byte[] Trailers = [0, 11, .. "grpc-status"u8, 1, .. "0"u8];
    private static readonly byte[] EmptyMessage = [0, 0, 0, 0, 0];

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly bool _respondsToPings;
    private readonly bool _respondsToCalls;
    private readonly ConcurrentQueue<byte> _frames = [];
    private readonly Task _serving;

    public BareServer(bool respondsToPings, bool respondsToCalls = false)
    {
        _respondsToPings = respondsToPings;
        _respondsToCalls = respondsToCalls;
        _listener.Start();
        _serving = ServeAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The types of all received frames.</summary>
    public IReadOnlyCollection<byte> Frames => _frames;

    public int Pings => _frames.Count(static type => type == PingType);

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _serving;
    }

    private async Task ServeAsync()
    {
        try
        {
            using TcpClient client = await _listener.AcceptTcpClientAsync();
            await using NetworkStream stream = client.GetStream();
            await stream.ReadExactlyAsync(new byte[PrefaceBytes]);
            await stream.WriteAsync(Frame(SettingsType, 0, []));
            byte[] header = new byte[FrameHeaderBytes];
            while (true)
            {
                await stream.ReadExactlyAsync(header);
                byte[] payload = new byte[(header[0] << 16) | BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(1))];
                await stream.ReadExactlyAsync(payload);
                _frames.Enqueue(header[3]);
                if (header[3] == PingType && _respondsToPings)
                {
                    await stream.WriteAsync(Frame(PingType, Ack, payload));
                }
                else if (header[3] == DataType && _respondsToCalls)
                {
                    byte id = header[^1];
                    await stream.WriteAsync((byte[])
                    [
                        .. Frame(HeadersType, EndHeaders, Headers, id),
                        .. Frame(DataType, 0, EmptyMessage, id),
                        .. Frame(HeadersType, EndHeaders | EndStream, Trailers, id),
                    ]);
                }
            }
        }
        catch (Exception end) when (end is IOException or SocketException or ObjectDisposedException)
        {
            // The client disconnected or never connected.
        }
    }

    private static byte[] Frame(byte type, byte flags, byte[] payload, byte streamId = 0)
        => [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, streamId, .. payload];
}
