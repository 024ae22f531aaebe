using System.Buffers.Binary;
using System.Text;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <content>Connection-level frames: settings, pings, windows, GOAWAY.</content>
internal sealed partial class ClientConnection
{
    protected override void OnSettings(ReadOnlySpan<byte> payload)
    {
        lock (_gate)
        {
            for (; !payload.IsEmpty; payload = payload[6..])
            {
                ApplySettingLocked(
                    BinaryPrimitives.ReadUInt16BigEndian(payload), BinaryPrimitives.ReadUInt32BigEndian(payload[2..]));
            }

            _filling.AppendFrameHeader(0, Frames.Settings, Frames.Ack, 0);
            StartWaitingLocked();
        }

        _settingsReceived.TrySetResult();
    }

    private void ApplySettingLocked(int id, uint value)
    {
        switch (id)
        {
            case Frames.SettingHeaderTableSize:
                _encoder.LimitTable(value);
                break;
            case Frames.SettingHeaderListBytesMax:
                _encoder.LimitHeaderList(value);
                break;
            case Frames.SettingConcurrentStreamsMax:
                _peerStreamsMax = value;
                break;
            case Frames.SettingInitialWindow:
                int change = (int)value - _peerInitialWindow;
                _peerInitialWindow = (int)value;
                foreach (ClientCall call in _calls.Values)
                {
                    call.SendWindow += change;
                    SendUnsentLocked(call);
                }

                break;
            case Frames.SettingFrameBytesMax:
                _peerFrameBytesMax = (int)value;
                break;
            default:
                break;
        }
    }

    protected override void OnPing(bool isAck, ReadOnlySpan<byte> payload)
    {
        if (isAck)
        {
            OnPingAck(payload);
            return;
        }

        lock (_gate)
        {
            _filling.AppendFrameHeader(8, Frames.Ping, Frames.Ack, 0);
            _filling.Append(payload);
        }
    }

    // A draining server sends two: the first allows every stream, and the second names the last one that it serves.
    protected override void OnGoAway(int lastStreamId, ReadOnlySpan<byte> debugData)
    {
        string reason = debugData.IsEmpty ? string.Empty : ": " + Encoding.UTF8.GetString(debugData);
        List<ClientCall> refused = [];
        lock (_gate)
        {
            _goingAway = true;
            refused.AddRange(_calls.Values.Where(call => call.StreamId > lastStreamId));
            refused.AddRange(_waitingForStream.Select(waiting => waiting.Call).Where(call => !call.Ended));
            _waitingForStream.Clear();
            foreach (ClientCall call in refused)
            {
                EndLocked(call);
            }
        }

        foreach (ClientCall call in refused)
        {
            call.Complete(new GrpcCallException(StatusCode.Unavailable, "the server is closing the connection" + reason) { IsUnprocessed = true });
        }
    }

    protected override void OnWindowUpdate(int streamId, int credit)
    {
        lock (_gate)
        {
            if (streamId == 0)
            {
                _sendWindow += credit;
                foreach (ClientCall call in _calls.Values)
                {
                    if (call.Unsent is { Count: > 0 })
                    {
                        SendUnsentLocked(call);
                    }
                }
            }
            else if (_calls.TryGetValue(streamId, out ClientCall? call))
            {
                call.SendWindow += credit;
                SendUnsentLocked(call);
            }
        }
    }
}
