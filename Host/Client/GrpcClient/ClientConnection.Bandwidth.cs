using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <content>
/// grpc-go's bandwidth-delay probe: bytes that arrive while no ping is in flight are credited at once, followed by a
/// ping. The measured round-trip time is not used here, since the windows are large.
/// </content>
internal sealed partial class ClientConnection
{
    // Distinguishes bandwidth probes from keepalive pings.
    private static readonly byte[] BandwidthPing = [2, 4, 16, 16, 9, 14, 7, 7];

    /// <summary>Used by the reader alone.</summary>
    private bool _probing;

    private void ProbeBandwidth()
    {
        if (!Options.ProbesBandwidth || _probing)
        {
            return;
        }

        _probing = true;
        lock (_gate)
        {
            AppendWindowUpdate(0, _uncredited);
            _filling.AppendFrameHeader(PingBytes, Frames.Ping, 0, 0);
            _filling.Append(BandwidthPing);
        }

        _uncredited = 0;
    }

    private void OnPingAck(ReadOnlySpan<byte> payload) => _probing &= !payload.SequenceEqual(BandwidthPing);
}
