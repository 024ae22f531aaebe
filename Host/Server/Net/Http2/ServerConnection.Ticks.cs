using System.Text;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>A timer that ticks only while input is awaited.</content>
internal sealed partial class ServerConnection
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly InputTimeouts _timeouts = new();

    /// <summary>Backpressure has stopped the reader, so what the client has sent may be waiting in the socket.</summary>
    private volatile bool _isReaderPaused;

    private ITimer? _tickTimer;
    private bool _isTickDue;

    private void NoteProgressLocked(bool isUnfinished)
    {
        _timeouts.Read(FramesReceived, isUnfinished);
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
        _tickTimer ??= NewTimer(static connection => connection.OnTick(), Timeout.InfiniteTimeSpan);
        _tickTimer.Change(Tick, Timeout.InfiniteTimeSpan);
    }

    private void OnTick()
    {
        bool mustSend, mustAbort;
        lock (_gate)
        {
            _isTickDue = false;

            // The GOAWAY of the previous tick could not be sent.
            mustAbort = IsClosingFor(Closing.TimedOut) && !_isEnded;
            if (!_isEnded && !IsClosing)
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
        if (HasSettingsAck && !_timeouts.IsUnfinished)
        {
            return;
        }

        TickSoonLocked();
        if (!_isReaderPaused && _timeouts.Tick(HasPeerSettings, HasSettingsAck) is var (error, reason))
        {
            AppendGoAway(_lastAccepted, error, Encoding.UTF8.GetBytes(reason));
            _closing |= Closing.TimedOut;
        }
    }
}
