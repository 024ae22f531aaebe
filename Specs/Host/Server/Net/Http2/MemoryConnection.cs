using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Pipelines;
using System.Threading.Channels;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Http2;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>
/// A <see cref="ServerConnection"/> in memory, with a fake clock. Its frames are described as text, such as "RST 1 PROTOCOL_ERROR";
/// window updates are left out. The path selects the handler: <see cref="Hold"/>, <see cref="Now"/>, <see cref="Read"/>,
/// <see cref="Http1Headers"/> or <see cref="Bytes"/>.
/// </summary>
internal sealed class MemoryConnection : IByteStream, IRequestHandler, IHeaderReceiver, IAsyncDisposable
{
    /// <summary>Does not respond.</summary>
    public const string Hold = "/hold";

    /// <summary>Responds at once, without reading the request.</summary>
    public const string Now = "/now";

    /// <summary>Responds when it has read the whole request.</summary>
    public const string Read = "/read";

    /// <summary>Responds with headers that HTTP/2 forbids.</summary>
    public const string Http1Headers = "/http1";

    private const string BytesPrefix = "/bytes/";
    private const string BarrierAck = "barrier";
    private const string SettingsAck = "SETTINGS ack";

    private static readonly string[] Errors =
    [
        "NO_ERROR", "PROTOCOL_ERROR", "INTERNAL_ERROR", "FLOW_CONTROL_ERROR", "SETTINGS_TIMEOUT", "STREAM_CLOSED", "FRAME_SIZE_ERROR",
        "REFUSED_STREAM", "CANCEL", "COMPRESSION_ERROR", "CONNECT_ERROR", "ENHANCE_YOUR_CALM",
    ];

    private readonly Channel<(byte[] Bytes, TaskCompletionSource Handled)> _input = Channel.CreateUnbounded<(byte[], TaskCompletionSource)>();
    private readonly Channel<string> _output = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource _released = new();
    private readonly HpackDecoder _decoder = new();
    private readonly List<string> _fields = [];
    private readonly Task _run;
    private ReadOnlyMemory<byte> _unread;
    private TaskCompletionSource? _handled;
    private volatile TaskCompletionSource? _stall;

    /// <summary>Starts the server.</summary>
    /// <param name="sentWithoutReading">Bytes from a client that does not read. The server has handled them when this returns.</param>
    public MemoryConnection(byte[]? sentWithoutReading = null)
    {
        if (sentWithoutReading is not null)
        {
            _unread = sentWithoutReading;
            StopReading();
        }

        var limits = new ConnectionLimits(uint.MaxValue, TimeSpan.Zero, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { EnforcesPingPolicy = false };

        // Under the test runner's context a handler's completion would be queued, and race with the frames that follow.
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        _run = new ServerConnection(this, new FeatureCollection(), this, limits, Time).RunAsync();
        SynchronizationContext.SetSynchronizationContext(context);
    }

    public FakeTimeProvider Time { get; } = new();

    /// <summary>The settings that the server has advertised.</summary>
    public ConcurrentDictionary<int, uint> Advertised { get; } = new();

    /// <summary>The last header block from the server.</summary>
    public byte[] LastBlock { get; private set; } = [];

    public bool IsAborted { get; private set; }

    /// <summary>Completes the handshake.</summary>
    public static async Task<MemoryConnection> OpenAsync()
    {
        var connection = new MemoryConnection();
        await connection.ExchangeAsync([.. Frames.Preface, .. Settings(), .. Frame(Frames.Settings, Frames.Ack, 0)]);
        return connection;
    }

    /// <summary>The path that responds with so many bytes.</summary>
    public static string Bytes(int count) => BytesPrefix + count.ToString(CultureInfo.InvariantCulture);

    /// <summary>The headers of a gRPC call, whose handler runs on the connection's reader and so responds in a fixed order.</summary>
    public static byte[] Begin(int stream, string path, params (string Name, string Value)[] more)
        => Frame(Frames.Headers, Frames.EndHeaders, stream, HeadOf(path, more));

    /// <summary>A gRPC call without a body.</summary>
    public static byte[] Whole(int stream, string path, params (string Name, string Value)[] more) => Block(stream, HeadOf(path, more));

    /// <summary>A header block that ends its stream, in as many frames as it needs.</summary>
    public static byte[] Block(int stream, byte[] block)
    {
        byte[][] parts = block.Length == 0 ? [[]] : [.. block.Chunk(Frames.DefaultFrameBytesMax)];
        return [.. parts.SelectMany((part, at) => Frame(
            at == 0 ? Frames.Headers : Frames.Continuation,
            (byte)((at == 0 ? Frames.EndStream : 0) | (at == parts.Length - 1 ? Frames.EndHeaders : 0)),
            stream,
            part))];
    }

    public static byte[] Data(int stream, int bytes, bool isLast = false) => Frame(Frames.Data, isLast ? Frames.EndStream : (byte)0, stream, new byte[bytes]);

    public static byte[] Cancel(int stream) => Frame(Frames.ResetStream, 0, stream, Number(Frames.ErrorCancel));

    public static byte[] Credit(int stream, uint bytes) => Frame(Frames.WindowUpdate, 0, stream, Number(bytes));

    public static byte[] Priority(int stream, uint dependency = 0) => Frame(Frames.PriorityOnly, 0, stream, [.. Number(dependency), 15]);

    public static byte[] Ping() => Frame(Frames.Ping, 0, 0, new byte[8]);

    public static byte[] Settings(params (int Id, uint Value)[] settings) => Frame(Frames.Settings, 0, 0, [.. settings.SelectMany(Setting)]);

    public static byte[] InitialWindow(uint bytes) => Settings((Frames.SettingInitialWindow, bytes));

    /// <summary>Concatenates the frames made for the stream ids 1, 3, 5 and so on.</summary>
    public static byte[] Repeat(int count, Func<int, byte[]> frames, int firstStream = 1)
    {
        var all = new ArrayBufferWriter<byte>();
        for (int at = 0; at < count; at++)
        {
            all.Write(frames(firstStream + (2 * at)));
        }

        return all.WrittenSpan.ToArray();
    }

    /// <summary>Completes when the server has handled the bytes and reads again, or has ended.</summary>
    public Task SendAsync(byte[] bytes)
    {
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _input.Writer.TryWrite((bytes, handled));
        return Task.WhenAny(handled.Task, _run).WaitAsync(GrpcTestClient.WaitTimeout);
    }

    /// <summary>Sends each packet as a read of its own, and describes all frames that the server has sent until it handled them.</summary>
    public async Task<string> ExchangeAsync(params byte[][] packets)
    {
        foreach (byte[] packet in packets)
        {
            await SendAsync(packet);
        }

        // The SETTINGS frame keeps the server from holding back the acknowledgement of the ping.
        await SendAsync([.. Frame(Frames.Ping, 0, 0, Barrier.ToArray()), .. Settings()]);
        var frames = new List<string>();
        bool hasPassed = false;
        while (await NextAsync() is var frame && !(hasPassed && frame == SettingsAck))
        {
            if (frame == BarrierAck)
            {
                hasPassed = true;
                continue;
            }

            frames.Add(frame);
            if (frame.StartsWith("GOAWAY", StringComparison.Ordinal))
            {
                break;
            }
        }

        return string.Join("; ", frames);
    }

    public Task<string> NextAsync() => _output.Reader.ReadAsync().AsTask().WaitAsync(GrpcTestClient.WaitTimeout);

    /// <summary>Lets seconds pass one by one, and describes the frames that were not yet taken. The server must be idle.</summary>
    public string Pass(int seconds)
    {
        for (int second = 0; second < seconds; second++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
        }

        var frames = new List<string>();
        while (_output.Reader.TryRead(out string? frame))
        {
            frames.Add(frame);
        }

        return string.Join("; ", frames);
    }

    /// <summary>Blocks the server's writes, as a client does that has stopped reading.</summary>
    public void StopReading() => _stall = new TaskCompletionSource();

    public void ResumeReading() => _stall?.TrySetResult();

    public async ValueTask DisposeAsync()
    {
        _input.Writer.TryComplete();
        ResumeReading();
        _released.TrySetResult();
        await _run.WaitAsync(GrpcTestClient.WaitTimeout);
    }

    private static ReadOnlySpan<byte> Barrier => "barrier!"u8;

    async ValueTask<int> IByteStream.ReceiveAsync(Memory<byte> buffer)
    {
        while (_unread.IsEmpty)
        {
            _handled?.TrySetResult();
            if (!await _input.Reader.WaitToReadAsync().ConfigureAwait(false) || !_input.Reader.TryRead(out (byte[] Bytes, TaskCompletionSource Handled) packet))
            {
                return 0;
            }

            (_unread, _handled) = (packet.Bytes, packet.Handled);
        }

        int count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    ValueTask IByteStream.SendAsync(ReadOnlyMemory<byte> bytes)
    {
        for (ReadOnlySpan<byte> rest = bytes.Span; Http2Frame.TryRead(rest, out Http2Frame frame); rest = rest[frame.Size..])
        {
            if (Describe(frame) is { } text)
            {
                _output.Writer.TryWrite(text);
            }
        }

        return new ValueTask(_stall?.Task ?? Task.CompletedTask);
    }

    void IByteStream.EndOutput()
    {
    }

    void IByteStream.Close() => _input.Writer.TryComplete();

    void IByteStream.Abort()
    {
        IsAborted = true;
        _input.Writer.TryComplete();
    }

    Task IRequestHandler.ServeAsync(ServerStream request)
    {
        if (request.Path.StartsWith(BytesPrefix, StringComparison.Ordinal))
        {
            request.Response.Write(new byte[int.Parse(request.Path.AsSpan(BytesPrefix.Length), CultureInfo.InvariantCulture)]);
        }
        else if (request.Path == Http1Headers)
        {
            request.ResponseHeaders["Connection"] = "close";
            request.ResponseHeaders["Transfer-Encoding"] = "chunked";
            request.ResponseHeaders["X-Text"] = " a\r\nb\0 ";
        }

        return request.Path switch
        {
            Hold => _released.Task,
            Read => ReadAllAsync(request),
            _ => Task.CompletedTask,
        };
    }

    void IHeaderReceiver.OnHeader(HeaderField field)
    {
        if (field.NameText != "date")
        {
            _fields.Add(field.Kind == HeaderKind.HttpStatus ? field.ValueText : $"{field.NameText}=[{field.ValueText}]");
        }
    }

    private static async Task ReadAllAsync(ServerStream request)
    {
        for (bool isComplete = false; !isComplete;)
        {
            ReadResult result = await request.Body.ReadAsync().ConfigureAwait(false);
            isComplete = result.IsCompleted;
            request.Body.AdvanceTo(result.Buffer.End);
        }
    }

    private string? Describe(in Http2Frame frame)
    {
        string end = (frame.Flags & Frames.EndStream) != 0 ? " end" : string.Empty;
        switch (frame.Type)
        {
            case Frames.Data:
                return $"DATA {frame.StreamId} {frame.Payload.Length}{end}";
            case Frames.Headers:
                _fields.Clear();
                LastBlock = frame.Payload.ToArray();
                _decoder.Decode(frame.Payload, this);
                return $"HEADERS {frame.StreamId} {string.Join(' ', _fields)}{end}";
            case Frames.ResetStream:
                return $"RST {frame.StreamId} {Errors[frame.Payload[3]]}";
            case Frames.GoAway:
                return $"GOAWAY {Errors[frame.Payload[7]]}";
            case Frames.Ping:
                return frame.Payload.SequenceEqual(Barrier) ? BarrierAck : "PING ack";
            case Frames.Settings:
                foreach (byte[] setting in frame.Payload.ToArray().Chunk(Frames.SettingSize))
                {
                    Advertised[BinaryPrimitives.ReadUInt16BigEndian(setting)] = BinaryPrimitives.ReadUInt32BigEndian(setting.AsSpan(2));
                }

                return frame.Flags == Frames.Ack ? SettingsAck : null;
            default:
                return null;
        }
    }
}
