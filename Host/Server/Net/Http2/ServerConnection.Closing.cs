namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>Why the connection is closing. Causes are added under the gate, and never removed.</content>
internal sealed partial class ServerConnection
{
    private volatile Closing _closing;

    [Flags]
    private enum Closing
    {
        None = 0,

        /// <summary>A GOAWAY for a protocol error is queued as the last frame, and a half-close follows it.</summary>
        SentAway = 1,

        /// <summary>
        /// A drain has queued all responses, and a half-close follows them. Input is discarded until the client closes,
        /// because a closed socket would respond to it with a TCP reset, which drops the responses still in transit.
        /// </summary>
        Drained = 2,

        /// <summary>A GOAWAY for an unanswered keepalive ping is queued.</summary>
        Silent = 4,

        /// <summary>A GOAWAY for input that did not arrive is queued. The next tick aborts the connection.</summary>
        TimedOut = 8,

        /// <summary>The output may end within a frame or a message, so none of it may be sent.</summary>
        Torn = 16,
    }

    private bool IsClosing => _closing != Closing.None;

    /// <summary>After a protocol error alone, the reader ends the connection instead.</summary>
    private bool ClosesWhenSent => IsClosingFor(~Closing.SentAway);

    private bool IsClosingFor(Closing anyOf) => (_closing & anyOf) != Closing.None;

    /// <summary>Runs the connection's work on a thread where an exception would end the process.</summary>
    public void RunOrAbort<T>(T state, Action<T> work)
    {
        try
        {
            work(state);
        }
        catch (OutOfMemoryException)
        {
            lock (_gate)
            {
                _closing |= Closing.Torn;
            }

            _bytes.Abort();
        }
    }

    private ITimer NewTimer(Action<ServerConnection> work, TimeSpan delay)
        => _time.CreateTimer(_ => RunOrAbort(this, work), state: null, delay, Timeout.InfiniteTimeSpan);
}
