using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Budgets;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>Connection-level frames: settings, send windows, pings, GOAWAY.</content>
internal sealed partial class ServerConnection
{
    /// <summary>A SETTINGS frame may visit every stream. So many visits cost about as much as a frame.</summary>
    private const int StreamsPerOverheadFrame = 256;

    // gRPC's default, used when the flag is zero.
    private static readonly TimeSpan PingMinTimeDefault = TimeSpan.FromMinutes(5);

    private readonly TimeProvider _time;
    private readonly FloodGuard _floods;
    private readonly KeepAlive _keepAlive;

    private void Begin()
    {
        bool mustSend;
        lock (_gate)
        {
            bool isLimited = _limits.StreamsMax < int.MaxValue;
            _filling.AppendFrameHeader((isLimited ? 3 : 2) * Frames.SettingSize, Frames.Settings, 0, 0);
            AppendSetting(Frames.SettingInitialWindow, StreamWindow);
            AppendSetting(Frames.SettingHeaderListBytesMax, RequestHeadReader.FieldBytesMax);
            if (isLimited)
            {
                AppendSetting(Frames.SettingConcurrentStreamsMax, _limits.StreamsMax);
            }

            AppendWindowUpdate(0, ConnectionWindow - Frames.DefaultWindow);
            TickSoonLocked();
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
        _keepAlive.Start();
    }

    protected override void OnOverhead() => _floods.CountOverhead();

    protected override void OnGoAway(int lastStreamId, ReadOnlySpan<byte> debugData) => _floods.CountOverhead();

    protected override void OnSettings(ReadOnlySpan<byte> payload)
    {
        Screen(payload);
        lock (_gate)
        {
            _floods.CountOverhead(1 + (payload.Length / Frames.SettingSize) + (_streams.Count / StreamsPerOverheadFrame));
            int window = _windows.Initial;
            int highest = window;
            for (; !payload.IsEmpty; payload = payload[Frames.SettingSize..])
            {
                uint value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
                switch (BinaryPrimitives.ReadUInt16BigEndian(payload))
                {
                    case Frames.SettingHeaderTableSize:
                        _encoder.LimitTable(value);
                        break;
                    case Frames.SettingInitialWindow:
                        window = (int)value;
                        highest = Math.Max(highest, window);
                        break;
                    default:
                        // We never send larger frames, because they would delay other streams.
                        break;
                }
            }

            _windows.Resize(window, highest);

            // The acknowledgement comes first, because a client may enforce its old window until then.
            _filling.AppendFrameHeader(0, Frames.Settings, Frames.Ack, 0);
            SendAwaitedLocked();
        }
    }

    protected override void OnWindowUpdate(int streamId, int credit)
    {
        if (streamId != 0)
        {
            RequireKnown(streamId);
        }

        _floods.CountOverhead();

        // A window update means that the client has read response data.
        _pings.Responded();
        bool overflows = false;
        lock (_gate)
        {
            if (streamId == 0)
            {
                _windows.Grow(credit);
                SendAwaitedLocked();
            }
            else if (_streams.TryGetValue(streamId, out ServerStream? stream))
            {
                overflows = (stream.SendWindow += credit) > int.MaxValue;
                if (!overflows)
                {
                    SendUnsentLocked(stream);
                    _windows.AwaitIfReady(stream);
                }
            }
            else if (_halfClosed?.GetValueOrDefault(streamId) is { } halfClosed)
            {
                overflows = (halfClosed.SendWindow += credit) > int.MaxValue;
            }

            ReleaseBufferSpaceLocked();
        }

        if (overflows)
        {
            FailStream(streamId, Frames.ErrorFlowControl);
        }
    }

    // Round-robin, so that no stream monopolizes the connection window.
    private void SendAwaitedLocked()
    {
        for (int left = _windows.Waiting; left > 0 && _windows.IsOpen && _filling.Count < FramedBytesMax; left--)
        {
            ServerStream stream = _windows.Next();
            SendUnsentLocked(stream);
            _windows.AwaitIfReady(stream);
        }
    }

    protected override void OnPing(bool isAck, ReadOnlySpan<byte> payload)
    {
        _floods.CountOverhead();
        if (isAck)
        {
            OnPingAck(payload);
            return;
        }

        lock (_gate)
        {
            int before = _filling.Count;
            _filling.AppendFrameHeader(payload.Length, Frames.Ping, Frames.Ack, 0);
            _filling.Append(payload);
            _pongBytes += _filling.Count - before;
        }

        // A draining connection may still be delivering responses although it has no open stream.
        if (_limits.EnforcesPingPolicy && _drain == DrainState.None && _pings.IsOneTooMany())
        {
            // gRPC clients look for this text, and then ping less often.
            throw new Http2Exception(Frames.ErrorEnhanceYourCalm, TooManyPings);
        }
    }

    /// <summary>Sends GOAWAY, and closes the connection when the client has read it or after a short timeout.</summary>
    private async Task SendAwayAsync(Http2Exception violation)
    {
        bool mustSend;
        lock (_gate)
        {
            AppendGoAway(_lastAccepted, violation.Code, Encoding.UTF8.GetBytes(violation.Message));
            _closing |= Closing.SentAway;
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
        using ITimer limit = _time.CreateTimer(static bytes => ((IByteStream)bytes!).Abort(), _bytes, CloseGrace, Timeout.InfiniteTimeSpan);
        try
        {
            while (await _bytes.ReceiveAsync(_input) > 0)
            {
                // Discard what the client had already sent.
            }
        }
        catch (Exception gone) when (gone is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }

    private void PingOrLeave(bool isSilent)
    {
        if (ClosesWhenSent)
        {
            _keepAlive.Stop();
            _bytes.Abort();
            return;
        }

        if (isSilent)
        {
            OnFailure?.Invoke(ClientBudgets.Silent);
        }

        bool mustSend;
        lock (_gate)
        {
            if (isSilent)
            {
                AppendGoAway(_lastAccepted, Frames.ErrorNone, "keepalive ping not acked within timeout"u8);
                _closing |= Closing.Silent;
            }
            else
            {
                _filling.AppendFrameHeader(8, Frames.Ping, 0, 0);
                _filling.Append(8).Clear();
            }

            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }
}
