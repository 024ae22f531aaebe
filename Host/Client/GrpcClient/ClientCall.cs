using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Text;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>
/// The client's side of one stream: collects headers, extracts messages from DATA frames and records
/// the final status. Frames arrive on the connection's reader only; sending state is guarded by the connection's gate.
/// </summary>
internal abstract class ClientCall : IHeaderReceiver
{
    private const int MessageHeaderSize = 5;
    private const string CutOff = "the stream ended without a status";

    private bool _hasAsked;
    private byte[]? _adopted;
    private int _adoptedCount;
    private byte[] _partial = [];
    private int _partialCount;
    private int _httpStatus;
    private int _grpcStatus;
    private string _grpcMessage = "";

    protected ClientCall(ClientConnection connection, MethodState method)
    {
        Connection = connection;
        MethodState = method;
        Reset();
    }

    public ClientConnection Connection { get; }

    public MethodState MethodState { get; }

    public int StreamId { get; set; }

    /// <summary>The stream's send window, in bytes. Guarded by the gate.</summary>
    public long SendWindow { get; set; }

    /// <summary>Framed messages that wait for window. Guarded by the gate.</summary>
    public Queue<PendingSend>? Unsent { get; set; }

    /// <summary>Set once, when the call completes. Guarded by the gate.</summary>
    public bool Ended { get; set; }

    /// <summary>The client has sent (or queued) its last message. Guarded by the gate.</summary>
    public bool HalfClosed { get; set; }

    public Timer? DeadlineTimer { get; set; }

    public CancellationTokenRegistration Cancellation { get; set; }

    public string? TimeoutHeader { get; set; }

    public IReadOnlyList<KeyValuePair<string, string>>? Metadata { get; set; }

    /// <summary>Null if received bytes are credited to the server at once.</summary>
    public virtual ReadCredit? ReadCredit => null;

    /// <summary>Bytes received since the last credit of this stream, less those that were credited ahead.</summary>
    public int Uncredited { get; set; }

    /// <summary>The memory for the next message. It is set under the gate, and taken by the reader.</summary>
    public byte[]? Granted { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The stream gets no credit meanwhile, so the message that waits for memory cannot be complete.</summary>
    public bool AwaitsMemory => _hasAsked && Granted is null;

    /// <summary>False when something, such as a deadline, may still refer to the object after its end.</summary>
    public bool Reusable { get; set; } = true;

    public void OnHeader(HeaderField field)
    {
        switch (field.Kind)
        {
            case HeaderKind.HttpStatus:
                _httpStatus = field.Number;
                break;
            case HeaderKind.GrpcStatus:
                _grpcStatus = field.Number;
                break;
            case HeaderKind.GrpcMessage:
                _grpcMessage = field.Value.Length == 0 ? "" : Unescape(field.Value);
                break;
            default:
                break;
        }
    }

    /// <summary>Takes the payload of a DATA frame. Throws when it is not a sequence of gRPC messages.</summary>
    public void OnData(ReadOnlySpan<byte> payload)
    {
        if (_adopted is { } adopted)
        {
            payload = Fill(adopted, payload);
        }

        if (_partialCount == 0)
        {
            payload = TakeMessages(payload);
            if (payload.IsEmpty)
            {
                return;
            }
        }

        AppendPartial(payload);
        ReadOnlySpan<byte> rest = TakeMessages(_partial.AsSpan(0, _partialCount));
        int taken = _partialCount - rest.Length;
        if (taken > 0)
        {
            rest.CopyTo(_partial);
            _partialCount = rest.Length;
            if (_partialCount == 0)
            {
                ReleasePartial();
            }
        }
    }

    /// <summary>The server's status once its last frame has arrived, or null for OK.</summary>
    public GrpcCallException? EndStatus()
    {
        if (_grpcStatus == (int)StatusCode.OK && _partialCount == 0 && _adopted is null)
        {
            return null;
        }

        if (_grpcStatus >= 0)
        {
            return _grpcStatus == 0
                ? new GrpcCallException(StatusCode.Internal, CutOff)
                : new GrpcCallException((StatusCode)_grpcStatus, _grpcMessage);
        }

        return _httpStatus == 200
            ? new GrpcCallException(StatusCode.Internal, CutOff)
            : new GrpcCallException(CodeOfHttp(_httpStatus), $"HTTP status {_httpStatus}");
    }

    /// <summary>
    /// Completes the call; null means OK. Called once, outside the gate. The reader may still be using the buffers.
    /// </summary>
    public void Complete(Exception? failure)
    {
        DeadlineTimer?.Dispose();
        Cancellation.Unregister();
        OnCompleted(failure);
    }

    protected abstract void OnMessage(ReadOnlySpan<byte> message);

    /// <summary>Whether the next message, if it is large, goes to <see cref="OnAdopted"/> instead.</summary>
    protected virtual bool Adopts => false;

    protected virtual void OnAdopted(byte[] message) => OnMessage(message);

    protected abstract void OnCompleted(Exception? failure);

    protected void Reset()
    {
        _httpStatus = 0;
        _grpcStatus = -1;
        _grpcMessage = "";
        Ended = false;
        HalfClosed = false;
        Uncredited = 0;
        (_adopted, _partial, _partialCount) = (null, [], 0);
    }

    private static StatusCode CodeOfHttp(int status)
    {
        return status switch
        {
            400 => StatusCode.Internal,
            401 => StatusCode.Unauthenticated,
            403 => StatusCode.PermissionDenied,
            404 => StatusCode.Unimplemented,
            429 or 502 or 503 or 504 => StatusCode.Unavailable,
            _ => StatusCode.Unknown,
        };
    }

    private static string Unescape(ReadOnlySpan<byte> value)
    {
        // A plus is a blank only in forms. Latin-1 keeps every byte.
        string form = Encoding.Latin1.GetString(value).Replace("+", "%2B", StringComparison.Ordinal);
        return Encoding.UTF8.GetString(WebUtility.UrlDecodeToBytes(Encoding.Latin1.GetBytes(form), 0, form.Length));
    }

    private ReadOnlySpan<byte> TakeMessages(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= MessageHeaderSize)
        {
            if (bytes[0] != 0)
            {
                throw new GrpcCallException(StatusCode.Internal, "the response is compressed, but compression was not requested");
            }

            uint length = BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]);
            if (length > (uint)Connection.Options.ResponseBytesMax)
            {
                throw new GrpcCallException(
                    StatusCode.ResourceExhausted,
                    $"grpc: received message larger than max ({length} vs. {Connection.Options.ResponseBytesMax})");
            }

            if (Adopts && length >= Connection.Options.Memory.AdoptedBytesMin)
            {
                if (MemoryFor((int)length) is not { } message)
                {
                    break;
                }

                (_adopted, _adoptedCount) = (message, 0);
                bytes = Fill(message, bytes[MessageHeaderSize..]);
                continue;
            }

            if (bytes.Length - MessageHeaderSize < length)
            {
                break;
            }

            OnMessage(bytes.Slice(MessageHeaderSize, (int)length));
            bytes = bytes[(MessageHeaderSize + (int)length)..];
        }

        return bytes;
    }

    /// <returns>Null until it is granted. The rest of the message then brings the reader back.</returns>
    private byte[]? MemoryFor(int length)
    {
        if (length <= Connection.Options.StreamWindowBytes)
        {
            return Connection.Options.Memory.Take(length);
        }

        if (!_hasAsked)
        {
            (_hasAsked, Reusable) = (true, false);
            _ = AskAsync(length);
        }

        if (Granted is not { } message)
        {
            return null;
        }

        (_hasAsked, Granted) = (false, null);
        return message;
    }

    private async Task AskAsync(int length)
    {
        try
        {
            byte[] message = await Connection.Options.Memory.TakeAsync(length, () => Ended).ConfigureAwait(false);
            Connection.Grant(this, message);
        }
        catch (Exception failure)
        {
            Connection.CancelReading(this, failure);
        }
    }

    /// <returns>The bytes that follow the message.</returns>
    private ReadOnlySpan<byte> Fill(byte[] message, ReadOnlySpan<byte> bytes)
    {
        int count = Math.Min(bytes.Length, message.Length - _adoptedCount);
        bytes[..count].CopyTo(message.AsSpan(_adoptedCount));
        _adoptedCount += count;
        if (_adoptedCount == message.Length)
        {
            _adopted = null;
            OnAdopted(message);
        }

        return bytes[count..];
    }

    private void AppendPartial(ReadOnlySpan<byte> bytes)
    {
        int needed = _partialCount + bytes.Length;
        if (needed > _partial.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, _partial.Length * 2));
            _partial.AsSpan(0, _partialCount).CopyTo(larger);
            int count = _partialCount;
            ReleasePartial();
            _partial = larger;
            _partialCount = count;
        }

        bytes.CopyTo(_partial.AsSpan(_partialCount));
        _partialCount = needed;
    }

    private void ReleasePartial()
    {
        if (_partial.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_partial);
            _partial = [];
        }

        _partialCount = 0;
    }
}
