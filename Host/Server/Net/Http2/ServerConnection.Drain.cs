using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>
/// Graceful shutdown (RFC 9113, section 6.8). The first GOAWAY tells the client to open no more streams. The acknowledgement of the
/// PING behind it proves that every stream it opened earlier has arrived, so the final GOAWAY refuses none.
/// </content>
internal sealed partial class ServerConnection
{
    // A late acknowledgement loses nothing: the client can retry the streams that the final GOAWAY excludes.
    private static readonly TimeSpan DrainPingTimeout = TimeSpan.FromSeconds(1);

    private volatile DrainState _drain;
    private ITimer? _drainTimer;

    private enum DrainState
    {
        None,

        /// <summary>The first GOAWAY and the PING are queued. New streams are still served.</summary>
        Announced,

        /// <summary>The final GOAWAY is queued. Open streams run to completion.</summary>
        Finishing,
    }

    private static ReadOnlySpan<byte> DrainPing => "draining"u8;

    public void Drain()
    {
        bool mustSend;
        lock (_gate)
        {
            if (_drain != DrainState.None || _isEnded || IsClosing)
            {
                return;
            }

            _drain = DrainState.Announced;
            AppendGoAway(int.MaxValue, Frames.ErrorNone, []);
            _filling.AppendFrameHeader(DrainPing.Length, Frames.Ping, 0, 0);
            _filling.Append(DrainPing);
            _drainTimer = NewTimer(static connection => connection.SendFinalGoAway(), DrainPingTimeout);
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }

    private void OnPingAck(ReadOnlySpan<byte> payload)
    {
        if (payload.SequenceEqual(DrainPing))
        {
            SendFinalGoAway();
        }
    }

    private void SendFinalGoAway()
    {
        bool mustSend;
        lock (_gate)
        {
            if (_drain != DrainState.Announced || _isEnded || IsClosing)
            {
                return;
            }

            _drain = DrainState.Finishing;
            AppendGoAway(_lastAccepted, Frames.ErrorNone, []);
            CloseIfDoneLocked();
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }
}
