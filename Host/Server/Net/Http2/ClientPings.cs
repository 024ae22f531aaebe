namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// gRPC's keepalive enforcement. A ping is a strike if it comes sooner than the minimum interval, or within two hours while no stream
/// is open. More than two strikes cause a GOAWAY. Any response data resets the count, because clients also ping to measure bandwidth.
/// </summary>
internal sealed class ClientPings(TimeSpan minTime, TimeProvider time)
{
    private const int StrikesMax = 2;
    private static readonly TimeSpan MinTimeWhileIdle = TimeSpan.FromHours(2);

    private int _openStreams;
    private volatile bool _responded;
    private long? _lastPingAt;
    private int _strikes;

    /// <summary>Thread-safe.</summary>
    public void StreamOpened() => Interlocked.Increment(ref _openStreams);

    /// <summary>Thread-safe.</summary>
    public void StreamClosed() => Interlocked.Decrement(ref _openStreams);

    /// <summary>Records response activity, which resets the strikes. Thread-safe.</summary>
    public void Responded()
    {
        // Read first: on a busy connection the flag is nearly always up, and writing it would move its cache line about.
        if (!_responded)
        {
            _responded = true;
        }
    }

    /// <summary>Counts a ping; true when it is one too many. Called by the reader of the connection alone.</summary>
    public bool IsOneTooMany()
    {
        var now = time.GetTimestamp();
        if (_responded)
        {
            _responded = false;
            _strikes = 0;
        }
        else if (_lastPingAt is { } last && time.GetElapsedTime(last, now) < (_openStreams > 0 ? minTime : MinTimeWhileIdle))
        {
            _strikes++;
        }

        _lastPingAt = now;
        return _strikes > StrikesMax;
    }
}
