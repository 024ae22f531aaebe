using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>DATA frames and the flow-control windows of requests.</content>
internal sealed partial class ServerConnection
{
    private const int StreamWindow = 1024 * 1024;
    private const int ConnectionWindow = 4 * StreamWindow;

    /// <summary>Received bytes for which no WINDOW_UPDATE of the connection was sent yet. Used only by the reader.</summary>
    private int _uncredited;

    /// <summary>Records that a handler has seen request bytes, which frees its stream's window.</summary>
    public void Credit(ServerStream stream, int bytes)
    {
        if (bytes == 0 || Interlocked.Add(ref stream.Uncredited, bytes) < StreamWindow / 2 || stream.Body.IsComplete)
        {
            return;
        }

        bool mustSend;
        lock (_gate)
        {
            if (!stream.IsClosed && Interlocked.Exchange(ref stream.Uncredited, 0) is > 0 and var credit)
            {
                Interlocked.Add(ref stream.WindowUsed, -credit);
                AppendWindowUpdate(stream.Id, credit);
            }

            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }

    // On arrival, as in grpc-go, so that stalled streams do not block the others. The stream windows and the member's budget bound
    // the memory.
    private void CreditConnection(int bytes)
    {
        _uncredited += bytes;
        if (_uncredited >= ConnectionWindow / 2)
        {
            lock (_gate)
            {
                AppendWindowUpdate(0, _uncredited);
            }

            _uncredited = 0;
        }
    }

    protected override void OnData(in Http2Frame frame)
    {
        CreditConnection(frame.Payload.Length);
        ServerStream? stream = AdmitData(frame);
        ReadOnlySpan<byte> data = frame.Content;
        if (stream is null || IsEvicted)
        {
            // The stream is already complete or reset.
            return;
        }

        if (Interlocked.Add(ref stream.WindowUsed, frame.Payload.Length) > StreamWindow)
        {
            FailStream(frame.StreamId, Frames.ErrorFlowControl);
            return;
        }

        Credit(stream, frame.Payload.Length - data.Length);
        if ((frame.Flags & Frames.EndStream) != 0 ? Complete(stream, data) : stream.Body.Add(data, isLast: false))
        {
            _toWake.Add(stream);
        }
    }
}
