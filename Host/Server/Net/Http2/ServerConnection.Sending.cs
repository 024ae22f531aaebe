using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Http2;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>
/// Sending: responses are framed into <c>_filling</c>. A thread that finds no send in progress sends until the buffer is empty.
/// </content>
internal sealed partial class ServerConnection : IThreadPoolWorkItem
{
    /// <summary>The number of unsent bytes above which handlers' writes and new requests wait.</summary>
    private const int OutputBytesMax = 256 * 1024;

    /// <summary>Further data waits in its stream, because one huge array would need contiguous memory and be copied as it grows.</summary>
    private const int FramedBytesMax = 1536 * 1024;

    /// <summary>The number of bytes of one response that may wait for window before its handler is paused.</summary>
    private const int StreamBytesMax = 64 * 1024;

    // How long a ping acknowledgement waits for a response. A slower timer gains less than 5%.
    private static readonly TimeSpan HoldMax = TimeSpan.FromMilliseconds(10);

    private readonly ResponseHeaderEncoder _encoder = new();
    private readonly List<ServerStream> _awaitingBufferSpace = [];
    private readonly SendWindows _windows;
    private OutputBuffer _filling = new(isShared: true);
    private OutputBuffer _sending = new(isShared: true);
    private TaskCompletionSource? _readerAwaitsBufferSpace;
    private bool _isSending;
    private bool _isSendQueued;

    /// <summary>The bytes of ping acknowledgements in the output buffer.</summary>
    private int _pongBytes;
    private bool _isHolding;
    private ITimer? _holdTimer;

    /// <summary>The last bytes have been sent.</summary>
    private bool _hasSentLast;

    /// <summary>The reader is dispatching frames, and flushes afterwards.</summary>
    private bool _isTaking;

    /// <summary>Sends what a handler has written; waits while the client is slow.</summary>
    public ValueTask<FlushResult> FlushAsync(ServerStream stream)
    {
        bool mustSend;
        ValueTask<FlushResult> flushed;
        lock (_gate)
        {
            if (stream.IsClosed || IsEvicted)
            {
                stream.Response.Clear();
                return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, isCompleted: true));
            }

            SendLocked(stream);
            if (IsClosingFor(Closing.Torn))
            {
                throw new InsufficientMemoryException("the heap has no room for a response; closing its connection");
            }

            flushed = default;
            if (!HasBufferSpaceLocked(stream))
            {
                stream.AwaitsBufferSpace = true;
                _awaitingBufferSpace.Add(stream);
                flushed = stream.Response.WaitAsync();
            }

            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
        return flushed;
    }

    void IThreadPoolWorkItem.Execute() => RunOrAbort(this, static connection => connection.SendQueued());

    private void SendQueued()
    {
        bool mustSend;
        lock (_gate)
        {
            _isSendQueued = false;
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }

    private bool HasBufferSpaceLocked(ServerStream stream) => _filling.Count <= OutputBytesMax
        && (stream.Unsent.Count == 0
            || (stream.Unsent.Left.Length <= StreamBytesMax && Account?.HasSpareRoom(StreamBytesMax) != false));

    private void SendLocked(ServerStream stream)
    {
        try
        {
            FrameResponseLocked(stream);
        }
        catch (OutOfMemoryException)
        {
            TearLocked();
        }
    }

    // Resetting the stream would not do: the client's header table and windows may already differ from this side's.
    private void TearLocked()
    {
        _closing |= Closing.Torn;
        SendSoonLocked();
    }

    /// <summary>Frames the handler's output, as far as flow control allows.</summary>
    private void FrameResponseLocked(ServerStream stream)
    {
        ReadOnlySpan<byte> written = stream.IsHead ? [] : stream.Response.Written;
        _pings.Responded();
        if (!stream.HasStarted)
        {
            stream.HasStarted = true;
            bool isAll = stream.HasResponded && written.IsEmpty && stream.ResponseTrailers.Count == 0;
            AppendHeaders(stream, isAll);
            if (isAll)
            {
                FinishLocked(stream);
                return;
            }
        }

        int sent = stream.Unsent.Count == 0 ? AppendData(stream, written) : 0;
        if (sent < written.Length)
        {
            stream.Unsent.Append(written[sent..]);
            stream.ChargeUnsent();
            _windows.Await(stream);
        }

        stream.Response.Clear();
        EndLocked(stream);
    }

    /// <summary>Sends data that was waiting for window.</summary>
    private void SendUnsentLocked(ServerStream stream)
    {
        if (stream.IsClosed || stream.Unsent.Count == 0)
        {
            return;
        }

        try
        {
            stream.Unsent.Take(AppendData(stream, stream.Unsent.Left));
            stream.ChargeUnsent();
            EndLocked(stream);
        }
        catch (OutOfMemoryException)
        {
            TearLocked();
        }
    }

    private void EndLocked(ServerStream stream)
    {
        if (!stream.HasResponded || stream.Unsent.Count > 0 || stream.IsClosed)
        {
            return;
        }

        if (stream.ResponseTrailers.Count > 0)
        {
            AppendTrailers(stream);
        }
        else
        {
            _filling.AppendFrameHeader(0, Frames.Data, Frames.EndStream, stream.Id);
        }

        FinishLocked(stream);
    }

    private void FinishLocked(ServerStream stream)
    {
        if (!stream.Body.IsComplete)
        {
            RespondedEarlyLocked(stream);
        }

        CloseLocked(stream);
    }

    private int AppendData(ServerStream stream, ReadOnlySpan<byte> bytes)
    {
        int sent = 0;
        while (sent < bytes.Length && _filling.Count < FramedBytesMax)
        {
            int part = _windows.Take(stream, Math.Min(bytes.Length - sent, Frames.DefaultFrameBytesMax));
            if (part == 0)
            {
                break;
            }

            _filling.AppendFrameHeader(part, Frames.Data, 0, stream.Id);
            _filling.Append(bytes.Slice(sent, part));
            _floods.DataSent(part);
            sent += part;
        }

        stream.Sent(sent, isAll: sent == bytes.Length);
        ChargeOutputLocked();
        return sent;
    }

    private void AppendHeaders(ServerStream stream, bool endsStream)
    {
        if (!stream.IsGrpc && !stream.ResponseHeaders.ContainsKey(HeaderNames.Date))
        {
            stream.ResponseHeaders[HeaderNames.Date] = HeaderUtilities.FormatDate(_time.GetUtcNow());
        }

        int at = BeginHeaders(stream.Id, endsStream);
        ResponseHeaderEncoder.AppendStatus(_filling, stream.StatusCode);
        _encoder.Append(_filling, stream.ResponseHeaders);
        EndHeaders(at, stream.Id, endsStream);
    }

    private void AppendContinue(int streamId)
    {
        int at = BeginHeaders(streamId, endsStream: false);
        ResponseHeaderEncoder.AppendStatus(_filling, StatusCodes.Status100Continue);
        EndHeaders(at, streamId, endsStream: false);
    }

    private void AppendTrailers(ServerStream stream)
    {
        int at = BeginHeaders(stream.Id, endsStream: true);
        _encoder.Append(_filling, stream.ResponseTrailers);
        EndHeaders(at, stream.Id, endsStream: true);
    }

    private int BeginHeaders(int streamId, bool endsStream)
    {
        int at = _filling.Count;
        _filling.AppendFrameHeader(0, Frames.Headers, (byte)(Frames.EndHeaders | (endsStream ? Frames.EndStream : 0)), streamId);
        _encoder.AppendTableSize(_filling);
        return at;
    }

    private void EndHeaders(int at, int streamId, bool endsStream)
    {
        int length = _filling.Count - at - Frames.HeaderSize;
        if (length <= Frames.DefaultFrameBytesMax)
        {
            _filling.PatchFrameLength(at, length);
            return;
        }

        byte[] block = _filling.Cut(at)[Frames.HeaderSize..];
        for (int start = 0; start < block.Length; start += Frames.DefaultFrameBytesMax)
        {
            int part = Math.Min(Frames.DefaultFrameBytesMax, block.Length - start);
            byte flags = start + part == block.Length ? Frames.EndHeaders : (byte)0;
            flags |= start == 0 && endsStream ? Frames.EndStream : (byte)0;
            _filling.AppendFrameHeader(part, start == 0 ? Frames.Headers : Frames.Continuation, flags, streamId);
            _filling.Append(block.AsSpan(start, part));
        }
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

    private void AppendGoAway(int lastStream, uint error, ReadOnlySpan<byte> reason)
    {
        _filling.AppendFrameHeader(8 + reason.Length, Frames.GoAway, 0, 0);
        _filling.AppendInt32((uint)lastStream);
        _filling.AppendInt32(error);
        _filling.Append(reason);
    }

    private void AppendSetting(int id, uint value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(_filling.Append(2), (ushort)id);
        _filling.AppendInt32(value);
    }

    /// <summary>Flushes at the end of this thread's current work, together with other responses.</summary>
    private void SendSoonLocked()
    {
        if (!_isSendQueued && !_isSending)
        {
            _isSendQueued = true;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>
    /// Briefly holds ping acknowledgements so that they share a packet with the pending response. grpc-go pings with nearly every
    /// request, and the extra wake-up would add 10% to read latency.
    /// </summary>
    private bool HoldLocked()
    {
        if (_due == 0 || _pongBytes == 0 || _pongBytes < _filling.Count)
        {
            return false;
        }

        if (!_isHolding)
        {
            _isHolding = true;
            _holdTimer ??= NewTimer(static connection => connection.SendHeld(), Timeout.InfiniteTimeSpan);
            _holdTimer.Change(HoldMax, Timeout.InfiniteTimeSpan);
        }

        return true;
    }

    private void SendHeld()
    {
        bool mustSend;
        lock (_gate)
        {
            _isHolding = false;
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }

    /// <summary>Returns true if the caller must send after releasing the gate.</summary>
    private bool TakeSendLocked()
    {
        ChargeOutputLocked();
        bool hasNothingToSend = _filling.Count == 0 && !ClosesWhenSent;
        if (_isTaking || _isSending || _isEnded || _hasSentLast || _isScreening || hasNothingToSend)
        {
            return false;
        }

        _isSending = true;
        return true;
    }

    private void SendIf(bool mustSend)
    {
        if (mustSend)
        {
            _ = SendAsync();
        }
    }

    /// <summary>Sends until nothing is left. Invariant: at most one runs, the one that set _isSending.</summary>
    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                lock (_gate)
                {
                    _sending.Clear();
                    _blockedSeconds = 0;
                    if (_windows.Waiting > 0 && !IsClosing)
                    {
                        SendAwaitedLocked();
                        CloseIfDoneLocked();
                    }

                    ChargeOutputLocked();
                    ReleaseBufferSpaceLocked();
                    if (_filling.Count == 0 || _isEnded || IsClosingFor(Closing.Torn))
                    {
                        _isSending = false;
                        if (!IsClosing)
                        {
                            return;
                        }

                        _hasSentLast = true;
                        break;
                    }

                    (_filling, _sending) = (_sending, _filling);
                    _pongBytes = 0;
                }

                await _bytes.SendAsync(_sending.Written);
            }
        }
        catch (Exception gone) when (gone is IOException or SocketException or ObjectDisposedException or OperationCanceledException or InvalidOperationException)
        {
            // The reader sees the same failure and closes the connection.
        }
        catch (OutOfMemoryException)
        {
            _bytes.Abort();
        }

        lock (_gate)
        {
            _hasSentLast = true;
            _readerAwaitsBufferSpace?.TrySetResult();
            _readerAwaitsBufferSpace = null;
        }

        if (IsClosingFor(Closing.SentAway | Closing.Drained))
        {
            _bytes.EndOutput();
        }
        else
        {
            _bytes.Close();
        }
    }

    private void ReleaseBufferSpaceLocked()
    {
        if (_filling.Count > OutputBytesMax)
        {
            return;
        }

        _readerAwaitsBufferSpace?.TrySetResult();
        _readerAwaitsBufferSpace = null;
        for (int at = _awaitingBufferSpace.Count - 1; at >= 0; at--)
        {
            ServerStream stream = _awaitingBufferSpace[at];
            if (stream.AwaitsBufferSpace && !HasBufferSpaceLocked(stream))
            {
                continue;
            }

            _awaitingBufferSpace.RemoveAt(at);
            if (stream.AwaitsBufferSpace)
            {
                stream.AwaitsBufferSpace = false;
                stream.Response.Flushed(isGone: false);
            }
        }
    }

    private Task WaitForCapacityAsync()
    {
        lock (_gate)
        {
            if (_filling.Count <= OutputBytesMax || !_isSending || _hasSentLast)
            {
                return Task.CompletedTask;
            }

            _readerAwaitsBufferSpace ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _readerAwaitsBufferSpace.Task;
        }
    }
}
