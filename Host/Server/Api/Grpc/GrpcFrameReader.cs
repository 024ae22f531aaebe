using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>
/// Takes length-prefixed messages off a request body. The payload is a view of the connection's buffers, valid until
/// the next read or <see cref="Release"/>.
/// Invariant: while <c>_held</c>, <c>_buffer</c> has been read and not advanced, and <c>_next</c> lies behind the payload.
/// </summary>
/// <param name="charge">Reserves memory for each message, until the next read or the end of the call; null for no limit.</param>
internal sealed class GrpcFrameReader(BufferCharge? charge = null)
{
    private const int PrefixBytes = 5;

    private PipeReader _pipe = null!;
    private ReadOnlySequence<byte> _buffer;
    private SequencePosition _next;
    private bool _held;
    private bool _ended;
    private int _maxBytes;
    private bool _gzip;
    private long _deadlineAt;
    private byte[]? _inflated;
    private volatile GrpcStatus? _cancel;

    public ReadOnlySequence<byte> Payload { get; private set; }

    /// <summary>Whether a read that waits for a client who leaves returns false instead of throwing.</summary>
    public bool EndsWhenLost { get; set; }

    /// <summary>Whether a read has ended in that way.</summary>
    public bool IsLost { get; private set; }

    /// <param name="deadlineAt">The <see cref="Environment.TickCount64"/> at which waiting for the client ends; 0 for never.</param>
    public void Begin(PipeReader pipe, int maxBytes, bool gzip, long deadlineAt = 0)
    {
        _deadlineAt = deadlineAt;
        _pipe = pipe;
        _maxBytes = maxBytes;
        _gzip = gzip;
        _held = false;
        _ended = EndsWhenLost = IsLost = false;
        _cancel = null;
        Payload = default;
    }

    /// <summary>Fails the pending or next read with the status. Thread-safe.</summary>
    public void Cancel(GrpcStatus status)
    {
        _cancel = status;

        // A call that was refused by its headers has never begun to read.
        _pipe?.CancelPendingRead();
    }

    /// <summary>True when <see cref="Payload"/> holds the next message; false when the client has sent its last.</summary>
    public ValueTask<bool> ReadAsync()
    {
        if (_held)
        {
            ReturnInflated();
            charge?.Set(0);
            if (TryTake(_buffer.Slice(_next)))
            {
                return new ValueTask<bool>(true);
            }

            Advance(_next, _buffer.End);
        }

        while (_pipe.TryRead(out ReadResult result))
        {
            if (TryAccept(result) is { } response)
            {
                return new ValueTask<bool>(response);
            }
        }

        return ReadSlowAsync();
    }

    /// <summary>Releases the payload's memory.</summary>
    public void Release()
    {
        if (_held)
        {
            long bytes = Payload.Length;
            ReturnInflated();
            Advance(_next);

            // The log's copy takes the place of the received one, for which the body was charged.
            charge?.Set(bytes * ClientBudgets.RequestCopies);
        }
    }

    /// <summary>Waits for the client to half-close, so that the stream closes without a reset. Unread input is left alone.</summary>
    public ValueTask DrainAsync()
    {
        Release();
        if (_ended)
        {
            return ValueTask.CompletedTask;
        }

        if (_pipe.TryRead(out ReadResult result))
        {
            _pipe.AdvanceTo(result.Buffer.Start);
            return ValueTask.CompletedTask;
        }

        return DrainSlowAsync();
    }

    public void End()
    {
        ReturnInflated();
        charge?.Set(0);
    }

    private async ValueTask DrainSlowAsync()
    {
        await using Timer? deadline = CancelAtDeadline();
        ReadResult result = await _pipe.ReadAsync();
        _pipe.AdvanceTo(result.Buffer.Start);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReadSlowAsync()
    {
        await using Timer? deadline = CancelAtDeadline();
        while (true)
        {
            ReadResult result;
            try
            {
                result = await _pipe.ReadAsync();
            }
            catch (IOException) when (EndsWhenLost)
            {
                IsLost = true;
                return false;
            }

            if (TryAccept(result) is { } response)
            {
                return response;
            }
        }
    }

    // Only a read that has to wait pays for a timer. Its asynchronous disposal keeps the callback from reaching the next call.
    private Timer? CancelAtDeadline() => _deadlineAt != 0 && _deadlineAt - Environment.TickCount64 is var left and < int.MaxValue
        ? new Timer(static reader => ((GrpcFrameReader)reader!).Cancel(GrpcStatus.DeadlineExceeded), this, Math.Max(left, 0), Timeout.Infinite)
        : null;

    // Null: more bytes are needed.
    private bool? TryAccept(in ReadResult result)
    {
        _buffer = result.Buffer;
        _held = true;
        _ended = result.IsCompleted;
        if (_cancel is { } status)
        {
            Advance(_buffer.Start);
            throw status.ToException();
        }

        if (TryTake(_buffer))
        {
            return true;
        }

        bool partial = !_buffer.IsEmpty;
        Advance(_buffer.Start, _buffer.End);
        if (!result.IsCompleted)
        {
            return null;
        }

        return partial ? throw new GrpcStatusException(StatusCode.Internal, "unexpected EOF") : false;
    }

    private bool TryTake(in ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < PrefixBytes)
        {
            return false;
        }

        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        uint length = BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
        if (length > (uint)_maxBytes)
        {
            throw TooLarge(length);
        }

        if (prefix[0] > 1)
        {
            string text = $"grpc: received unexpected payload format {prefix[0]}";
            throw new GrpcStatusException(StatusCode.Internal, text);
        }

        Reserve(length, buffered: Math.Min(length, buffer.Length - PrefixBytes));
        if (buffer.Length - PrefixBytes < length)
        {
            return false;
        }

        ReadOnlySequence<byte> payload = buffer.Slice(PrefixBytes, length);
        _next = payload.End;
        Payload = prefix[0] == 0 ? payload : Inflate(payload);
        Reserve(Math.Max(length, Payload.Length), buffered: length);
        return true;
    }

    private void Reserve(long length, long buffered)
    {
        // The body has a charge of its own, for a buffer of up to twice its bytes.
        if (charge?.TryAdmitRequest(length, 2 * buffered) == false)
        {
            throw EtcdErrors.TooManyRequests.ToException();
        }
    }

    private ReadOnlySequence<byte> Inflate(in ReadOnlySequence<byte> payload)
    {
        if (!_gzip)
        {
            string text = "grpc: compressed flag set with identity or empty encoding";
            throw new GrpcStatusException(StatusCode.Internal, text);
        }

        _inflated = GrpcCompression.Inflate(payload, _maxBytes, out int length);
        return length >= 0 ? new ReadOnlySequence<byte>(_inflated, 0, length) : throw TooLarge(_maxBytes + 1L);
    }

    private GrpcStatusException TooLarge(long length) => new(
        StatusCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {_maxBytes})");

    private void Advance(SequencePosition consumed) => Advance(consumed, consumed);

    private void Advance(SequencePosition consumed, SequencePosition examined)
    {
        _held = false;
        _pipe.AdvanceTo(consumed, examined);
    }

    private void ReturnInflated()
    {
        if (_inflated is { } array)
        {
            _inflated = null;
            Payload = default;
            BufferPool.Return(array);
        }
    }
}
