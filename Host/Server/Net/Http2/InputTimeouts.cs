using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// Timeouts for the preface, the SETTINGS acknowledgement and an unfinished frame or header block. Ticks are counted
/// instead of elapsed time, so a pause of the server is not blamed on the client. Guarded by the connection's gate.
/// </summary>
internal sealed class InputTimeouts
{
    /// <summary>The timeout in ticks, which equals Kestrel's timeout for request headers.</summary>
    public const int TicksMax = 30;

    private long _framesAtProgress;
    private int _handshakeTicks;
    private int _unfinishedTicks;

    public bool IsUnfinished { get; private set; }

    /// <summary>Only a complete frame or header block restarts the timeout; single bytes do not.</summary>
    public void Read(long framesReceived, bool isUnfinished)
    {
        _unfinishedTicks = framesReceived == _framesAtProgress ? _unfinishedTicks : 0;
        (_framesAtProgress, IsUnfinished) = (framesReceived, isUnfinished);
    }

    /// <returns>The content of a GOAWAY, if a timeout has passed.</returns>
    public (uint Error, string Reason)? Tick(bool hasSettings, bool hasSettingsAck)
    {
        if (!hasSettingsAck && ++_handshakeTicks >= TicksMax)
        {
            return hasSettings
                ? (Frames.ErrorSettingsTimeout, "timeout waiting for the SETTINGS acknowledgement")
                : (Frames.ErrorProtocol, "timeout waiting for the connection preface");
        }

        return IsUnfinished && ++_unfinishedTicks >= TicksMax
            ? (Frames.ErrorProtocol, "timeout waiting for the rest of a frame or header block")
            : null;
    }
}
