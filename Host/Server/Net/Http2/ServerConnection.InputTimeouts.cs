using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>
/// Timeouts for the preface, the SETTINGS acknowledgement and an unfinished frame or header block. A timer ticks only while one of
/// them is pending. Ticks are counted instead of elapsed time, so a pause of the server is not blamed on the client.
/// </content>
internal sealed partial class ServerConnection
{
    /// <summary>The timeout in ticks, which equals Kestrel's timeout for request headers.</summary>
    public const int InputTicksMax = 30;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Backpressure has stopped the reader, so what the client has sent may be waiting in the socket.</summary>
    private volatile bool _isReaderPaused;

    private ITimer? _tickTimer;
    private bool _isTickDue;
    private bool _isInputUnfinished;
    private bool _isTimedOut;
    private long _framesAtProgress;
    private int _handshakeTicks;
    private int _unfinishedTicks;

    /// <summary>Called after each read. Only a complete frame or header block restarts the timeout; single bytes do not.</summary>
    private void NoteProgressLocked(bool isUnfinished)
    {
        if (_framesAtProgress != FramesReceived)
        {
            _framesAtProgress = FramesReceived;
            _unfinishedTicks = 0;
        }

        _isInputUnfinished = isUnfinished;
        if (isUnfinished)
        {
            TickSoonLocked();
        }
    }

    private void TickSoonLocked()
    {
        if (_isTickDue || _isEnded)
        {
            return;
        }

        _isTickDue = true;
        _tickTimer ??= _time.CreateTimer(static connection => ((ServerConnection)connection!).OnTick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _tickTimer.Change(Tick, Timeout.InfiniteTimeSpan);
    }

    private void OnTick()
    {
        bool mustSend, mustAbort;
        lock (_gate)
        {
            _isTickDue = false;

            // The GOAWAY of the previous tick could not be sent.
            mustAbort = _isTimedOut && !_isEnded;
            if (!_isEnded && !_isSentAway && !_closesWhenSent)
            {
                ExpireHalfClosedLocked();
                CheckInputLocked();
            }

            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
        if (mustAbort)
        {
            _bytes.Abort();
        }
    }

    private void CheckInputLocked()
    {
        if (HasSettingsAck && !_isInputUnfinished)
        {
            return;
        }

        TickSoonLocked();
        if (_isReaderPaused)
        {
            return;
        }

        if (!HasSettingsAck && ++_handshakeTicks >= InputTicksMax)
        {
            TimeOutLocked(
                HasPeerSettings ? Frames.ErrorSettingsTimeout : Frames.ErrorProtocol,
                HasPeerSettings ? "timeout waiting for the SETTINGS acknowledgement"u8 : "timeout waiting for the connection preface"u8);
        }
        else if (_isInputUnfinished && ++_unfinishedTicks >= InputTicksMax)
        {
            TimeOutLocked(Frames.ErrorProtocol, "timeout waiting for the rest of a frame or header block"u8);
        }
    }

    private void TimeOutLocked(uint error, ReadOnlySpan<byte> reason)
    {
        AppendGoAway(_lastAccepted, error, reason);
        _isTimedOut = _closesWhenSent = true;
    }
}
