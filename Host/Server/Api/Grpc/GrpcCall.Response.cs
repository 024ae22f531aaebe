using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc.Wire;
using ActorEtcd.Host.Server.Net.Budgets;
using Google.Protobuf;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>The writing half of a call.</summary>
internal sealed partial class GrpcCall
{
    private const int PrefixBytes = 5;

    /// <summary>A result holds a reference to each record, which takes this much.</summary>
    private const int ReferenceBytes = 16;

    /// <summary>The largest message that gRPC's libraries accept by default.</summary>
    private const int UsualClientBytesMax = 4 * 1024 * 1024;

    private const int CompressorBytes = 384 * 1024;
    private const int PieceBytes = 128 * 1024;

    /// <summary>The size of pieces, and of whole responses, for a client that has used up its share of the member's buffers.</summary>
    private const int SmallPieceBytes = 4000;

    private static readonly StringValues ContentType = "application/grpc";
    private static readonly StringValues GzipEncoding = GrpcCompression.Gzip;

    /// <summary>A larger response is written in pieces, with backpressure.</summary>
    public int WholeBytesMax { get; init; } = 1024 * 1024;

    /// <summary>Bytes written since the last flush.</summary>
    public long UnflushedBytes { get; private set; }

    /// <summary>Bytes of the messages written so far.</summary>
    public long SentBytes { get; private set; }

    private bool HasOutput => _output is not null;

    /// <summary>
    /// Writes a message without flushing. Unary calls need no flush; streams flush when no more messages are
    /// ready, or when <see cref="UnflushedBytes"/> grows.
    /// </summary>
    public void Respond(IMessage message)
    {
        Audit?.Response ??= message;
        int size = message.CalculateSize();

        // The buffer is charged only once it is written, and several could be written at once.
        if (size > WholeBytesMax && _method is { Type: GrpcMethodType.Unary, MayWrite: false }
            && !_resultCharge.TrySetLarge(size))
        {
            throw OverBudget();
        }

        if (_deflate)
        {
            WriteFrame(1, GrpcCompression.Deflate(message.ToByteArray()).Span);
            return;
        }

        PipeWriter output = Output();
        Span<byte> span = output.GetSpan(PrefixBytes);
        WritePrefix(span, 0, size);
        output.Advance(PrefixBytes);
        message.WriteTo(output);
        CountSent(size);
    }

    /// <inheritdoc cref="Respond(IMessage)"/>
    public void Respond<TPayload>(in TPayload payload)
        where TPayload : struct, IGrpcPayload
    {
        long size = payload.ComputeSize();
        if (size > int.MaxValue)
        {
            throw new GrpcStatusException(
                StatusCode.ResourceExhausted,
                $"grpc: trying to send message larger than max ({size} vs. {int.MaxValue})");
        }

        if (_deflate)
        {
            WriteFrame(1, GrpcCompression.Deflate(Encode(payload, size).Span).Span);
            return;
        }

        var writer = new WireWriter(Output(), PrefixBytes + size);
        writer.WriteByte(0);
        writer.WriteBigEndian((uint)size);
        payload.WriteTo(ref writer);
        writer.Flush();
        Require(writer.Written - PrefixBytes, size);
        CountSent(size);
    }

    /// <summary>
    /// Writes a message. A large one is paced by the client, so a slow client holds only one buffer and the store data that it refers
    /// to.
    /// </summary>
    public ValueTask RespondAsync<TPayload>(in TPayload payload)
        where TPayload : struct, IGrpcPieces
    {
        long size = payload.ComputeSize();
        if (size > PieceBytes)
        {
            // A client that is gone has no buffers, so nothing else would stop thousands of its responses from being encoded.
            _lifetime.RequestAborted.ThrowIfCancellationRequested();
        }

        // Compressing a whole message needs a copy of it. No budget limits such garbage, and large arrays of it can exhaust a small heap.
        int wholeBytesMax = _deflate ? PieceBytes : WholeBytesMax;
        if (size is > SmallPieceBytes and <= int.MaxValue && (size > wholeBytesMax || !HasRoom(size)))
        {
            return _deflate ? DeflatePiecesAsync(payload, size) : WritePiecesAsync(payload.Pieces(), size);
        }

        Respond(payload);
        return ValueTask.CompletedTask;
    }

    /// <summary>Charges a result that the handler holds while the client reads, until the call ends.</summary>
    /// <param name="keys">The number of records that it refers to.</param>
    /// <param name="isRefusable">Whether the call changed nothing, so that it may still fail with "too many requests".</param>
    public void HoldResult(long keys, bool isRefusable)
    {
        long bytes = keys * ReferenceBytes;
        if (isRefusable && !_resultCharge.TrySetLarge(2 * bytes))
        {
            throw OverBudget();
        }

        // A result beyond any share is admitted, but then counts in full, so that the next one is not.
        long largest = Account?.LargestBuffer ?? 0;
        _resultCharge.Set(Math.Max(Math.Min(2 * bytes, largest), Math.Min(bytes, 2 * largest)));
    }

    public void ExpectKeys(long count) => HoldResult(count, isRefusable: true);

    /// <summary>Charges memory that the handler is about to allocate, until it has a result, or fails with "too many requests".</summary>
    public void Reserve(long bytes)
    {
        if (!TryReserve(bytes))
        {
            throw OverBudget();
        }
    }

    /// <summary>Like <see cref="Reserve"/>, for a handler that can do with less.</summary>
    public bool TryReserve(long bytes) => _resultCharge.TrySet(bytes);

    /// <summary>Writes a message that is encoded already. A large one is not copied, but paced by the client.</summary>
    public ValueTask RespondEncodedAsync(ReadOnlyMemory<byte> message) => RespondAsync(new EncodedMessage(message));

    /// <summary>Writes a message that is encoded already, without flushing.</summary>
    public void RespondEncoded(ReadOnlySpan<byte> message)
    {
        if (_deflate)
        {
            WriteFrame(1, GrpcCompression.Deflate(message).Span);
        }
        else
        {
            WriteFrame(0, message);
        }
    }

    /// <summary>
    /// Sends the written messages, with backpressure. Returns false if the client disconnected.
    /// </summary>
    public ValueTask<bool> FlushAsync()
    {
        UnflushedBytes = 0;
        ValueTask<FlushResult> flush = Output().FlushAsync();
        return flush.IsCompletedSuccessfully ? new ValueTask<bool>(!flush.Result.IsCompleted) : Wait(flush);

        static async ValueTask<bool> Wait(ValueTask<FlushResult> flush) => !(await flush).IsCompleted;
    }

    /// <summary>Writes a message and flushes.</summary>
    public ValueTask<bool> RespondAndFlushAsync<TPayload>(in TPayload payload)
        where TPayload : struct, IGrpcPayload
    {
        Respond(payload);
        return FlushAsync();
    }

    /// <inheritdoc cref="RespondAndFlushAsync{TPayload}(in TPayload)"/>
    public ValueTask<bool> RespondAndFlushAsync(IMessage message)
    {
        Respond(message);
        return FlushAsync();
    }

    private static ReadOnlyMemory<byte> Encode<TPayload>(in TPayload payload, long size)
        where TPayload : struct, IGrpcPayload
    {
        var buffer = new ArrayBufferWriter<byte>((int)size + 16);
        var writer = new WireWriter(buffer, size);
        payload.WriteTo(ref writer);
        writer.Flush();
        Require(writer.Written, size);
        return buffer.WrittenMemory;
    }

    // A payload that misreports its size would corrupt the framing of the rest of the stream.
    private static void Require(long written, long computed)
    {
        if (written != computed)
        {
            throw new InvalidOperationException($"A payload wrote {written} bytes, expected {computed}.");
        }
    }

    private static void WritePrefix(Span<byte> span, byte flag, int size)
    {
        span[0] = flag;
        BinaryPrimitives.WriteInt32BigEndian(span[1..], size);
    }

    private GrpcStatusException OverBudget()
    {
        Account?.Refused(ClientResource.BufferedBytes);
        return EtcdErrors.TooManyRequests.ToException();
    }

    // Buffers grow in powers of two.
    private bool HasRoom(long bytes) => Account?.HasSpareRoom(2 * bytes) != false;

    // Handlers that wake together would all see the same room, exceed the budget, and have their connection closed.
    private int ReservePiece(BufferCharge reserved)
        => reserved.TrySetSpare(2 * PieceBytes) ? Math.Min(PieceBytes, WholeBytesMax) : SmallPieceBytes;

    private void WriteFrame(byte flag, ReadOnlySpan<byte> message)
    {
        PipeWriter output = Output();
        WritePrefix(output.GetSpan(PrefixBytes), flag, message.Length);
        output.Advance(PrefixBytes);
        output.Write(message);
        CountSent(message.Length);
    }

    private async ValueTask WritePiecesAsync(IEnumerable<ReadOnlyMemory<byte>> pieces, long size)
    {
        PipeWriter output = Output();
        WritePrefix(output.GetSpan(PrefixBytes), 0, (int)size);
        output.Advance(PrefixBytes);
        long written = 0;
        var reserved = new BufferCharge(Account);
        try
        {
            int room = ReservePiece(reserved);
            foreach (ReadOnlyMemory<byte> piece in pieces)
            {
                for (ReadOnlyMemory<byte> rest = piece; !rest.IsEmpty;)
                {
                    int length = Math.Min(room, rest.Length);
                    output.Write(rest.Span[..length]);
                    rest = rest[length..];
                    written += length;
                    room -= length;
                    if (room == 0)
                    {
                        // From here on the connection charges the piece.
                        ValueTask<bool> flushed = FlushAsync();
                        reserved.Set(0);
                        room = await flushed ? ReservePiece(reserved) : throw new OperationCanceledException("the client disconnected");
                    }
                }
            }
        }
        finally
        {
            reserved.Set(0);
        }

        Require(written, size);
        CountSent(size);
    }

    private async ValueTask DeflatePiecesAsync<TPayload>(TPayload payload, long size)
        where TPayload : struct, IGrpcPieces
    {
        // The compressor's state is native memory that lives as long as the client takes to read.
        // Each message says whether it is compressed, so one that finds no room for that is sent as it is.
        var state = new BufferCharge(Account);
        try
        {
            await (state.TrySetSpare(CompressorBytes)
                ? DeflateTwiceAsync(payload)
                : WritePiecesAsync(payload.Pieces(), size));
        }
        finally
        {
            state.Set(0);
        }
    }

    // A frame begins with its length. To learn it without buffering the message, the pieces are compressed twice.
    private async ValueTask DeflateTwiceAsync<TPayload>(TPayload payload)
        where TPayload : struct, IGrpcPieces
    {
        var measure = new CountingStream(null);
        foreach (int _ in GrpcCompression.DeflateSteps(payload.Pieces(), measure, PieceBytes))
        {
            CancellationToken.ThrowIfCancellationRequested();
        }

        if (measure.Written > int.MaxValue)
        {
            throw new GrpcStatusException(
                StatusCode.ResourceExhausted,
                $"grpc: trying to send message larger than max ({measure.Written} vs. {int.MaxValue})");
        }

        PipeWriter output = Output();
        WritePrefix(output.GetSpan(PrefixBytes), 1, (int)measure.Written);
        output.Advance(PrefixBytes);
        var deflated = new CountingStream(output);
        long flushed = 0;
        foreach (int _ in GrpcCompression.DeflateSteps(payload.Pieces(), deflated, PieceBytes))
        {
            if (deflated.Written - flushed >= PieceBytes)
            {
                flushed = deflated.Written;
                if (!await FlushAsync())
                {
                    throw new OperationCanceledException("the client disconnected");
                }
            }
        }

        Require(deflated.Written, measure.Written);
        CountSent(measure.Written);
    }

    // The first use settles the response's headers: from here on the status goes into the trailers.
    private PipeWriter Output()
    {
        if (_output is null)
        {
            _response.Headers.ContentType = ContentType;
            if (_deflate)
            {
                _response.Headers["grpc-encoding"] = GzipEncoding;
            }

            _output = _responseBody.Writer;
        }

        return _output;
    }

    private void CountSent(long size)
    {
        UnflushedBytes += size + PrefixBytes;
        SentBytes += size;
        _method.MessagesSent.Increment();
        _metrics.SentBytes.Add(size);
        _observer?.Sent(this, size);
        if (size > UsualClientBytesMax)
        {
            Witness?.SentLarge(this, size);
        }
    }
}
