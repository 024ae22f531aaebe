using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Specs.Host.Server.Api.Grpc;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>A raw HTTP/2 client that sends arbitrary frames or bytes and exposes received frames.</summary>
internal sealed class Http2Client : IHeaderReceiver, IAsyncDisposable
{
    private readonly Stream _stream;
    private readonly HpackDecoder _decoder = new();
    private readonly List<string> _headers = [];

    private Http2Client(Stream stream) => _stream = stream;

    /// <summary>Connects in clear text, sends the preface with these settings, and acknowledges the server's.</summary>
    public static Task<Http2Client> ConnectAsync(IPEndPoint server, params (int Id, uint Value)[] settings) => ConnectAsync(server, tls: null, settings);

    public static async Task<Http2Client> ConnectAsync(IPEndPoint server, SslClientAuthenticationOptions? tls, params (int Id, uint Value)[] settings)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(server);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        var client = new Http2Client(tls is null ? stream : await ClientHandshake.MakeAsync(stream, tls, CancellationToken.None));
        await client.SendAsync([.. Frames.Preface, .. Frame(Frames.Settings, 0, 0, [.. settings.SelectMany(Setting)]), .. Frame(Frames.Settings, Frames.Ack, 0)]);
        return client;
    }

    public static byte[] Frame(byte type, byte flags, int stream, params byte[] payload)
    {
        byte[] frame = new byte[Frames.HeaderSize + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, payload.Length << 8);
        frame[3] = type;
        frame[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame, Frames.HeaderSize);
        return frame;
    }

    /// <summary>Encodes the headers of a gRPC call without HPACK indexing.</summary>
    public static byte[] HeadOf(string path, params (string Name, string Value)[] more)
        => [.. Fields([(":method", "POST"), (":scheme", "http"), (":path", path), (":authority", "spec"), ("content-type", "application/grpc"), .. more])];

    public static byte[] Fields(params IEnumerable<(string Name, string Value)> fields)
        => [.. fields.SelectMany(static field => new byte[] { 0 }.Concat(Text(field.Name)).Concat(Text(field.Value)))];

    public static byte[] Number(uint value)
    {
        byte[] bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, value);
        return bytes;
    }

    public static byte[] Setting((int Id, uint Value) setting) => [(byte)(setting.Id >> 8), (byte)setting.Id, .. Number(setting.Value)];

    public ValueTask SendAsync(params byte[] bytes) => _stream.WriteAsync(bytes);

    /// <summary>Returns the next frame, skipping settings and window updates; null when the connection closes.</summary>
    public async Task<(byte Type, byte Flags, int Stream, byte[] Payload)?> ReceiveAsync()
    {
        byte[] header = new byte[Frames.HeaderSize];
        while (true)
        {
            try
            {
                int read = await _stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false).AsTask().WaitAsync(GrpcTestClient.WaitTimeout);
                if (read < header.Length)
                {
                    return null;
                }
            }
            catch (IOException)
            {
                return null;
            }

            byte[] payload = new byte[BinaryPrimitives.ReadInt32BigEndian(header) >>> 8];
            await _stream.ReadExactlyAsync(payload).AsTask().WaitAsync(GrpcTestClient.WaitTimeout);
            if (header[3] is not (Frames.Settings or Frames.WindowUpdate))
            {
                return (header[3], header[4], BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)), payload);
            }
        }
    }

    /// <summary>The whole response of a stream: its headers and trailers as "name: value", and its body.</summary>
    public async Task<(string[] Headers, byte[] Body)> ResponseAsync(int stream, Func<int, Task>? taken = null)
    {
        _headers.Clear();
        var body = new List<byte>();
        var block = new List<byte>();
        byte beginning = 0;
        while (await ReceiveAsync() is { } frame)
        {
            if (frame.Stream != stream)
            {
                continue;
            }

            switch (frame.Type)
            {
                case Frames.Data:
                    body.AddRange(frame.Payload);
                    await (taken?.Invoke(frame.Payload.Length) ?? Task.CompletedTask);
                    beginning = frame.Flags;
                    break;
                case Frames.Headers or Frames.Continuation:
                    beginning = frame.Type == Frames.Headers ? frame.Flags : beginning;
                    block.AddRange(frame.Payload);
                    if ((frame.Flags & Frames.EndHeaders) == 0)
                    {
                        continue;
                    }

                    _decoder.Decode(block.ToArray(), this);
                    block.Clear();
                    break;
                default:
                    _headers.Add($"frame {frame.Type}: {Convert.ToHexString(frame.Payload)}");
                    return ([.. _headers], [.. body]);
            }

            if ((beginning & Frames.EndStream) != 0)
            {
                break;
            }
        }

        return ([.. _headers], [.. body]);
    }

    void IHeaderReceiver.OnHeader(HeaderField field) => _headers.Add($"{field.NameText}: {field.ValueText}");

    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    private static byte[] Text(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        return bytes.Length < 127 ? [(byte)bytes.Length, .. bytes] : [127, .. Rest(bytes.Length - 127), .. bytes];
    }

    private static IEnumerable<byte> Rest(int value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            yield return (byte)(value | 0x80);
        }

        yield return (byte)value;
    }
}
