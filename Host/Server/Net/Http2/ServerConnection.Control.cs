using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>Connection-level frames: settings, send windows, pings, GOAWAY.</content>
internal sealed partial class ServerConnection
{
    /// <summary>A SETTINGS frame may visit every stream. So many visits cost about as much as a frame.</summary>
    private const int StreamsPerOverheadFrame = 256;

    // gRPC's default, used when the flag is zero.
    private static readonly TimeSpan PingMinTimeDefault = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan KeepAliveMin = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _time;
    private readonly FloodGuard _floods;
    private ITimer? _aliveTimer;
    private long _heardAt;

    /// <summary>When the unacknowledged ping was sent; 0 if there is none. Used only by the timer.</summary>
    private long _pingedAt;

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
        if (_limits.PingInterval != Timeout.InfiniteTimeSpan && _limits.PingTimeout > TimeSpan.Zero)
        {
            _heardAt = _time.GetTimestamp();
            _aliveTimer = _time.CreateTimer(
                static connection => ((ServerConnection)connection!).CheckAlive(), this, AtLeast(_limits.PingInterval), Timeout.InfiniteTimeSpan);
        }
    }

    protected override void OnOverhead() => _floods.CountOverhead();

    protected override void OnGoAway(int lastStreamId, ReadOnlySpan<byte> debugData) => _floods.CountOverhead();

    protected override void OnSettings(ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            _floods.CountOverhead(1 + (payload.Length / Frames.SettingSize) + (_streams.Count / StreamsPerOverheadFrame));
            int window = _peerInitialWindow;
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

            ResizeWindowsLocked(window, highest);

            // The acknowledgement comes first, because a client may enforce its old window until then.
            _filling.AppendFrameHeader(0, Frames.Settings, Frames.Ack, 0);
            SendAwaitedLocked();
        }
    }

    /// <summary>Applies all initial window sizes of one frame in one pass: the last one stays, and none may overflow a window.</summary>
    private void ResizeWindowsLocked(int last, int highest)
    {
        if (last == _peerInitialWindow && highest == last)
        {
            return;
        }

        foreach (ServerStream stream in _streams.Values)
        {
            stream.SendWindow = Grown(stream.SendWindow, highest - _peerInitialWindow) - highest + last;
            AwaitConnectionWindowLocked(stream);
        }

        _peerInitialWindow = last;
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
                _sendWindow = Grown(_sendWindow, credit);
                SendAwaitedLocked();
            }
            else if (_streams.TryGetValue(streamId, out ServerStream? stream))
            {
                overflows = (stream.SendWindow += credit) > int.MaxValue;
                if (!overflows)
                {
                    SendUnsentLocked(stream);
                    AwaitConnectionWindowLocked(stream);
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

    private static long Grown(long window, int credit) => window + credit <= int.MaxValue
        ? window + credit
        : throw new Http2Exception(Frames.ErrorFlowControl, "flow-control window overflow");

    // Round-robin, so that no stream monopolizes the connection window.
    private void SendAwaitedLocked()
    {
        for (int left = _awaitingWindow.Count; left > 0 && _sendWindow > 0 && _filling.Count < FramedBytesMax; left--)
        {
            ServerStream stream = _awaitingWindow.Dequeue();
            stream.AwaitsWindow = false;
            SendUnsentLocked(stream);
            AwaitConnectionWindowLocked(stream);
        }
    }

    // A stream without window of its own stays out of the queue. Otherwise each update of the connection's window would visit it.
    private void AwaitConnectionWindowLocked(ServerStream stream)
    {
        if (!stream.IsClosed && stream.Unsent.Count > 0 && stream.SendWindow > 0)
        {
            AwaitWindowLocked(stream);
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
            throw new Http2Exception(Frames.ErrorEnhanceYourCalm, "too_many_pings");
        }
    }

    /// <summary>Sends GOAWAY, and closes the connection when the client has read it or after a short timeout.</summary>
    private async Task SendAwayAsync(Http2Exception violation)
    {
        bool mustSend;
        lock (_gate)
        {
            AppendGoAway(_lastAccepted, violation.Code, Encoding.UTF8.GetBytes(violation.Message));
            _isSentAway = true;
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

    private void Heard() => Volatile.Write(ref _heardAt, _time.GetTimestamp());

    /// <summary>Pings an idle client, and closes the connection if it does not respond.</summary>
    private void CheckAlive()
    {
        long heardAt = Volatile.Read(ref _heardAt);
        bool isPingPending = _pingedAt != 0 && heardAt < _pingedAt;
        TimeSpan next = isPingPending
            ? AtLeast(_limits.PingTimeout) - _time.GetElapsedTime(_pingedAt)
            : AtLeast(_limits.PingInterval) - _time.GetElapsedTime(heardAt);
        if (next <= TimeSpan.Zero)
        {
            if (_closesWhenSent)
            {
                _bytes.Abort();
                return;
            }

            _pingedAt = isPingPending ? _pingedAt : _time.GetTimestamp();
            next = isPingPending ? CloseGrace : AtLeast(_limits.PingTimeout);
            PingOrLeave(isPingPending);
        }

        _aliveTimer?.Change(next, Timeout.InfiniteTimeSpan);
    }

    private void PingOrLeave(bool isSilent)
    {
        bool mustSend;
        lock (_gate)
        {
            if (isSilent)
            {
                AppendGoAway(_lastAccepted, Frames.ErrorNone, "keepalive ping not acked within timeout"u8);
                _closesWhenSent = true;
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

    // The minimum that grpc-go applies too.
    private static TimeSpan AtLeast(TimeSpan time) => time > KeepAliveMin ? time : KeepAliveMin;
}
