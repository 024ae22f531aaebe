using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>Flow control of responses, and the streams that wait for it. Guarded by the connection's gate.</summary>
internal sealed class SendWindows(Dictionary<int, ServerStream> streams)
{
    private readonly Queue<ServerStream> _waiting = [];
    private long _connection = Frames.DefaultWindow;

    /// <summary>The window of a new stream.</summary>
    public int Initial { get; private set; } = Frames.DefaultWindow;

    public bool IsOpen => _connection > 0;

    public int Waiting => _waiting.Count;

    public void Grow(int credit) => _connection = Grown(_connection, credit);

    /// <returns>How many of the bytes may be sent. Both windows shrink by that.</returns>
    public int Take(ServerStream stream, int bytes)
    {
        int taken = (int)Math.Clamp(Math.Min(_connection, stream.SendWindow), 0, bytes);
        _connection -= taken;
        stream.SendWindow -= taken;
        return taken;
    }

    public ServerStream Next()
    {
        ServerStream stream = _waiting.Dequeue();
        stream.AwaitsWindow = false;
        return stream;
    }

    /// <summary>Applies all initial window sizes of one frame in one pass: the last one stays, and none may overflow a window.</summary>
    public void Resize(int last, int highest)
    {
        if (last == Initial && highest == last)
        {
            return;
        }

        foreach (ServerStream stream in streams.Values)
        {
            stream.SendWindow = Grown(stream.SendWindow, highest - Initial) - highest + last;
            AwaitIfReady(stream);
        }

        Initial = last;
    }

    // A stream without window of its own stays out of the queue. Otherwise each update of the connection's window would visit it.
    public void AwaitIfReady(ServerStream stream)
    {
        if (!stream.IsClosed && stream.Unsent.Count > 0 && stream.SendWindow > 0)
        {
            Await(stream);
        }
    }

    public void Await(ServerStream stream)
    {
        if (!stream.AwaitsWindow)
        {
            stream.AwaitsWindow = true;
            _waiting.Enqueue(stream);
        }

        // Streams that were reset stay in the queue until there is window, which may be never.
        for (int left = Waiting > (2 * streams.Count) + StreamPool.IdleMax ? Waiting : 0; left > 0; left--)
        {
            ServerStream queued = _waiting.Dequeue();
            queued.AwaitsWindow = !queued.IsClosed;
            if (queued.AwaitsWindow)
            {
                _waiting.Enqueue(queued);
            }
        }
    }

    private static long Grown(long window, int credit) => window + credit <= int.MaxValue
        ? window + credit
        : throw new Http2Exception(Frames.ErrorFlowControl, "flow-control window overflow");
}
