using System.Net.Sockets;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Client.Tls;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <content>Receiving: one loop reads and dispatches frames, and completes calls.</content>
internal sealed partial class ClientConnection
{
    private readonly HpackDecoder _decoder = new();
    private readonly byte[] _input = GC.AllocateUninitializedArray<byte>(128 << 10, pinned: true);
    private int _uncredited;
    private bool _goingAway;

    /// <summary>Fails a call whose response cannot be taken in.</summary>
    public void CancelReading(ClientCall call, Exception cause) => Cancel(
        call, cause as GrpcCallException ?? new(StatusCode.Internal, "cannot read response: " + cause.Message, cause));

    private static GrpcCallException ProtocolError(string what)
    {
        return new GrpcCallException(StatusCode.Unavailable, "HTTP/2 protocol error: " + what);
    }

    // With TLS 1.3 a rejected client certificate shows only on the first read, after our side of the handshake has completed.
    private static GrpcCallException Lost(Exception failure)
        => new(StatusCode.Unavailable, "connection lost: " + (TlsFailure.KnownTextOf(failure) ?? failure.Message), failure);

    private async Task ReadLoopAsync()
    {
        try
        {
            int count = 0;
            while (true)
            {
                int read = _tls != null
                    ? await _tls.ReadAsync(_input.AsMemory(count)).ConfigureAwait(false)
                    : await _socket.ReceiveAsync(_input.AsMemory(count), SocketFlags.None).ConfigureAwait(false);
                if (read == 0)
                {
                    Abort(new GrpcCallException(StatusCode.Unavailable, "the server closed the connection"));
                    return;
                }

                Heard();
                count += read;
                int used = Dispatch(_input.AsSpan(0, count));
                count -= used;
                if (count > 0 && used > 0)
                {
                    _input.AsSpan(used, count).CopyTo(_input);
                }
            }
        }
        catch (GrpcCallException failure)
        {
            Abort(failure);
        }
        catch (Http2Exception malformed)
        {
            Abort(malformed.Code switch
            {
                Frames.ErrorCompression => new GrpcCallException(StatusCode.Internal, malformed.Message),
                Frames.ErrorFrameSize => ProtocolError($"{malformed.Message} (is this a gRPC port?)"),
                _ => ProtocolError(malformed.Message),
            });
        }
        catch (Exception failure) when (IsLoss(failure))
        {
            Abort(Lost(failure));
        }
    }

    /// <summary>Handles all complete frames in <paramref name="bytes"/>, and flushes their output together.</summary>
    private int Dispatch(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            _dispatching = true;
        }

        int used;
        try
        {
            used = DispatchFrames(bytes);
        }
        finally
        {
            lock (_gate)
            {
                _dispatching = false;
            }
        }

        FlushUnlessDeferred();
        return used;
    }

    private ClientCall? Find(int streamId)
    {
        lock (_gate)
        {
            return _calls.TryGetValue(streamId, out ClientCall? call) ? call : null;
        }
    }

    protected override void OnData(in Http2Frame frame)
    {
        ClientCall? call = Find(frame.StreamId);
        _uncredited += frame.Payload.Length;
        ProbeBandwidth();
        if (_uncredited >= ConnectionWindow / 2)
        {
            lock (_gate)
            {
                AppendWindowUpdate(0, _uncredited);
            }

            _uncredited = 0;
        }

        if (call == null)
        {
            return;
        }

        ReadOnlySpan<byte> data = frame.Content;
        try
        {
            call.OnData(data);
        }
        catch (Exception failure)
        {
            CancelReading(call, failure);
            return;
        }

        int withheld = data.Length - (call.ReadCredit?.OnData(data.Length) ?? data.Length);
        if ((frame.Flags & Frames.EndStream) != 0)
        {
            End(call, call.EndStatus());
        }
        else
        {
            Credit(call, frame.Payload.Length - withheld);
        }
    }

    protected override void OnHeaderBlock(int streamId, bool endsStream, ReadOnlySpan<byte> block)
    {
        ClientCall? call = Find(streamId);
        _decoder.Decode(block, call);
        if (call != null && endsStream)
        {
            End(call, call.EndStatus());
        }
    }

    private void End(ClientCall call, Exception? failure)
    {
        lock (_gate)
        {
            if (call.Ended)
            {
                return;
            }

            if (!call.HalfClosed)
            {
                AppendReset(call.StreamId, Frames.ErrorCancel);
            }

            EndLocked(call);
        }

        call.Complete(failure);
    }

    protected override void OnReset(int streamId, uint error)
    {
        ClientCall? call = Find(streamId);
        if (call == null)
        {
            return;
        }

        StatusCode code = error switch
        {
            Frames.ErrorRefusedStream => StatusCode.Unavailable,
            Frames.ErrorCancel => StatusCode.Canceled,
            Frames.ErrorEnhanceYourCalm => StatusCode.ResourceExhausted,
            Frames.ErrorInadequateSecurity => StatusCode.PermissionDenied,

            // The server has lost patience with us, so a read may be repeated.
            _ => call.AwaitsMemory ? StatusCode.Unavailable : StatusCode.Internal,
        };
        lock (_gate)
        {
            // The server has closed the stream in both directions: no reset is owed.
            call.HalfClosed = true;
        }

        End(call, new GrpcCallException(code, $"stream terminated by RST_STREAM with error code {error}")
        {
            IsUnprocessed = error == Frames.ErrorRefusedStream,
        });
    }
}
