using System.Buffers.Binary;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <content>Sending: requests are framed into <c>_filling</c>, and one flush sends the whole buffer.</content>
internal sealed partial class ClientConnection
{
    private const int MessageHeaderSize = 5;

    /// <summary>The encoded parts of the call that is beginning.</summary>
    private readonly OutputBuffer _staged = new();

    private OutputBuffer _filling = new();
    private OutputBuffer _sending = new();
    private bool _flushing;

    /// <summary>Whether the reader is dispatching frames. It flushes afterwards.</summary>
    private bool _dispatching;

    private long _sendWindow = Frames.DefaultWindow;
    private int _peerInitialWindow = Frames.DefaultWindow;
    private int _peerFrameBytesMax = Frames.DefaultFrameBytesMax;
    private long _peerStreamsMax = int.MaxValue;

    public ValueTask SendMessage<TRequest, TResponse>(ClientCall call, GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        byte[] framed = Frame(method, request);
        var pending = new PendingSend(
            framed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            if (call.Ended || call.HalfClosed)
            {
                return ValueTask.FromException(_closedBecause ?? CallEnded());
            }

            (call.Unsent ??= []).Enqueue(pending);
            if (call.StreamId != 0)
            {
                SendUnsentLocked(call);
            }
        }

        FlushUnlessDeferred();
        return pending.Sent!.Task.IsCompletedSuccessfully ? ValueTask.CompletedTask : new ValueTask(pending.Sent.Task);
    }

    public void HalfClose(ClientCall call)
    {
        lock (_gate)
        {
            if (call.Ended || call.HalfClosed)
            {
                return;
            }

            call.HalfClosed = true;
            if (call.StreamId != 0 && call.Unsent is not { Count: > 0 })
            {
                _filling.AppendFrameHeader(0, Frames.Data, Frames.EndStream, call.StreamId);
            }
        }

        FlushUnlessDeferred();
    }

    /// <summary>Returns flow-control window to the server after the application has read a message.</summary>
    public void Credit(ClientCall call, int bytes)
    {
        lock (_gate)
        {
            call.Uncredited += bytes;
            if (call.Ended || call.AwaitsMemory || call.Uncredited < Options.StreamWindowBytes / 2)
            {
                return;
            }

            AppendWindowUpdate(call.StreamId, call.Uncredited);
            call.Uncredited = 0;
        }

        FlushUnlessDeferred();
    }

    /// <summary>Lets the server send the rest of a message that now has its memory.</summary>
    public void Grant(ClientCall call, byte[] message)
    {
        lock (_gate)
        {
            if (call.Ended)
            {
                return;
            }

            int bytes = Math.Max(0, call.Uncredited) + message.Length - Options.StreamWindowBytes;
            call.Granted = message;
            AppendWindowUpdate(call.StreamId, bytes);
            call.Uncredited -= bytes;
        }

        FlushUnlessDeferred();
    }

    private static byte[] Frame<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        int size = method.Size(request);
        var framed = HeapLimit.NewBytes(MessageHeaderSize + size);
        framed[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), size);
        method.Write(request, framed.AsSpan(MessageHeaderSize));
        return framed;
    }

    /// <summary>
    /// Opens the stream, or queues the call when the server allows no further stream. Invariant: whatever can fail for this call alone
    /// happens before the output, the stream ids or the HPACK table change, because the other calls share them.
    /// </summary>
    private void BeginLocked<TRequest, TResponse>(ClientCall call, GrpcMethod<TRequest, TResponse> method, TRequest request, bool hasRequest)
    {
        if (_closedBecause != null)
        {
            throw new GrpcCallException(_closedBecause.Code, _closedBecause.Detail, _closedBecause.InnerException) { IsUnprocessed = true };
        }

        // Each waiting call needs a stream id too.
        if (_goingAway || _nextStreamId < 0 || _nextStreamId + (2L * _waitingForStream.Count) > int.MaxValue)
        {
            throw new GrpcCallException(StatusCode.Unavailable, "the connection accepts no new calls") { IsUnprocessed = true };
        }

        _staged.Clear();
        _encoder.EncodeLiterals(_staged, call, Options.Metadata);
        int literalBytes = _staged.Count;
        bool mustWait = _calls.Count >= _peerStreamsMax;
        if (hasRequest)
        {
            StageRequestLocked(call, method, request, mustWait);
        }

        ReadOnlySpan<byte> literals = _staged.Written.Span[..literalBytes];
        ReadOnlySpan<byte> message = _staged.Written.Span[literalBytes..];
        call.HalfClosed = hasRequest;
        if (mustWait)
        {
            call.StreamId = 0;
            _waitingForStream.Enqueue(new WaitingCall(call, literals.ToArray()));
            return;
        }

        OpenLocked(call, literals);
        if (message.IsEmpty)
        {
            SendUnsentLocked(call);
            return;
        }

        _sendWindow -= message.Length;
        call.SendWindow -= message.Length;
        _filling.AppendFrameHeader(message.Length, Frames.Data, Frames.EndStream, call.StreamId);
        _filling.Append(message);
    }

    /// <summary>Serializes into <c>_staged</c> if one frame can take the request now, and otherwise into the call's own queue.</summary>
    private void StageRequestLocked<TRequest, TResponse>(ClientCall call, GrpcMethod<TRequest, TResponse> method, TRequest request, bool mustWait)
    {
        int size = method.Size(request);
        long room = Math.Min(_sendWindow, Math.Min(_peerInitialWindow, _peerFrameBytesMax));
        if (mustWait || size > room - MessageHeaderSize)
        {
            (call.Unsent ??= []).Enqueue(new PendingSend(Frame(method, request), null));
            return;
        }

        Span<byte> framed = _staged.Append(MessageHeaderSize + size);
        framed[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(framed[1..], size);
        method.Write(request, framed[MessageHeaderSize..]);
    }

    private void OpenLocked(ClientCall call, ReadOnlySpan<byte> literals)
    {
        call.StreamId = _nextStreamId;
        call.SendWindow = _peerInitialWindow;
        _nextStreamId += 2;
        _calls.Add(call.StreamId, call);
        ReadOnlyMemory<byte> block = _encoder.Block(call.MethodState);
        _filling.AppendFrameHeader(block.Length + literals.Length, Frames.Headers, Frames.EndHeaders, call.StreamId);
        _filling.Append(block.Span);
        _filling.Append(literals);
    }

    private void StartWaitingLocked()
    {
        while (_calls.Count < _peerStreamsMax && !_goingAway && _closedBecause == null
            && _waitingForStream.TryDequeue(out WaitingCall? next))
        {
            if (next.Call.Ended)
            {
                continue;
            }

            OpenLocked(next.Call, next.Literals);
            if (next.Call.HalfClosed && next.Call.Unsent is not { Count: > 0 })
            {
                _filling.AppendFrameHeader(0, Frames.Data, Frames.EndStream, next.Call.StreamId);
            }

            SendUnsentLocked(next.Call);
        }
    }

    private void SendUnsentLocked(ClientCall call)
    {
        while (call.Unsent is { Count: > 0 } unsent)
        {
            PendingSend pending = unsent.Peek();
            int left = pending.Framed.Length - pending.Offset;
            int part = (int)Math.Min(Math.Min(left, _peerFrameBytesMax), Math.Min(_sendWindow, call.SendWindow));
            if (part <= 0)
            {
                return;
            }

            bool last = part == left;
            bool endStream = last && call.HalfClosed && unsent.Count == 1;
            _filling.AppendFrameHeader(part, Frames.Data, endStream ? Frames.EndStream : (byte)0, call.StreamId);
            _filling.Append(pending.Framed.AsSpan(pending.Offset, part));
            pending.Offset += part;
            _sendWindow -= part;
            call.SendWindow -= part;
            if (last)
            {
                unsent.Dequeue();
                pending.Sent?.TrySetResult();
            }
        }
    }

    private void AppendSetting(int id, uint value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(_filling.Append(2), (ushort)id);
        _filling.AppendInt32(value);
    }

    private void AppendWindowUpdate(int streamId, int credit)
    {
        _filling.AppendFrameHeader(4, Frames.WindowUpdate, 0, streamId);
        _filling.AppendInt32((uint)credit);
    }

    private void AppendReset(int streamId, uint error)
    {
        _filling.AppendFrameHeader(4, Frames.ResetStream, 0, streamId);
        _filling.AppendInt32(error);
    }

    /// <summary>Returns true if the caller must flush after releasing the gate.</summary>
    private bool TakeFlushLocked()
    {
        if (_dispatching || _flushing || _filling.Count == 0)
        {
            return false;
        }

        _flushing = true;
        return true;
    }

    private void FlushUnlessDeferred()
    {
        bool flush;
        lock (_gate)
        {
            flush = TakeFlushLocked();
        }

        if (flush)
        {
            Flush();
        }
    }

    private void Flush()
    {
        if (Options.IsBlocking)
        {
            FlushBlocking();
            return;
        }

        _ = FlushAsync();
    }

    /// <summary>Moves the buffered output to <c>_sending</c>, or ends the flush if there is none.</summary>
    private bool TakeOutput()
    {
        lock (_gate)
        {
            if (_filling.Count == 0 || _closedBecause != null)
            {
                _flushing = false;
                return false;
            }

            (_filling, _sending) = (_sending, _filling);
            _filling.Clear();
            return true;
        }
    }

    /// <summary>Sends until nothing is left. Invariant: at most one runs, the one that set _flushing.</summary>
    private async Task FlushAsync()
    {
        try
        {
            while (TakeOutput())
            {
                ReadOnlyMemory<byte> rest = _sending.Written;
                if (_tls != null)
                {
                    await _tls.WriteAsync(rest).ConfigureAwait(false);
                    continue;
                }

                while (!rest.IsEmpty)
                {
                    int sent = await _socket.SendAsync(rest, SocketFlags.None).ConfigureAwait(false);
                    rest = rest[sent..];
                }
            }
        }
        catch (Exception failure) when (IsLoss(failure))
        {
            Abort(Lost(failure));
        }
    }
}
