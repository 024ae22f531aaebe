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

    /// <summary>The shared pool would keep a buffer of every size on the way to a larger message.</summary>
    private const int AdoptedBytesMin = 64 * 1024;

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

    /// <summary>Bytes received since the last credit of this stream.</summary>
    public int Uncredited { get; set; }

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

    /// <summary>Completes the call; null means OK. Called once, outside the gate.</summary>
    public void Complete(Exception? failure)
    {
        DeadlineTimer?.Dispose();
        Cancellation.Unregister();
        ReleasePartial();
        _adopted = null;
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

            if (length >= AdoptedBytesMin && Adopts)
            {
                _adoptedCount = 0;
                bytes = Fill(_adopted = Connection.Options.NewResponse((int)length), bytes[MessageHeaderSize..]);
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
