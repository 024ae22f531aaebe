using System.Diagnostics;
using System.Net.Sockets;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Decides when the end of an HTTP/1 client's input means that it has left. A tool such as nc closes its sending side
/// after the request and still reads, which a server cannot tell from a full close. So the request gets a short time
/// for its response. A client that gives up later than that, or resets the connection, is noticed at once.
/// </summary>
internal sealed class HalfClose : IDisposable
{
    private const long Never = long.MaxValue;

    private static readonly long GraceTicks = 2 * Stopwatch.Frequency;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _left = new();
    private readonly Socket? _socket;
    private readonly CancellationToken _inputEnded;
    private readonly CancellationTokenRegistration _registration;

    /// <summary>That of the current request. Between requests it is null, and Kestrel reads the end itself.</summary>
    private long? _grace;
    private long _dueAt = Never;
    private bool _isDisposed;

    public HalfClose(Socket? socket, CancellationToken inputEnded)
    {
        (_socket, _inputEnded) = (socket, inputEnded);
        _registration = inputEnded.Register(Schedule);
    }

    public CancellationToken Left => _left.Token;

    /// <param name="path">A client that has given up must not get a lock, so these requests have no grace.</param>
    public void BeginRequest(string path)
    {
        bool takesLock = path.EndsWith("/lock/lock", StringComparison.Ordinal)
            || path.EndsWith("/election/campaign", StringComparison.Ordinal);
        _grace = takesLock ? 0 : GraceTicks;
        Restart();
    }

    public void EndRequest()
    {
        _grace = null;
        Restart();
    }

    /// <summary>The client has sent or read something.</summary>
    public void Restart() => DueAt(Stopwatch.GetTimestamp() + _grace ?? Never);

    /// <summary>A response waits for the client to read. One that has closed fully resets the connection.</summary>
    public void Suspend() => DueAt(Never);

    public void Dispose()
    {
        _registration.Dispose();
        lock (_gate)
        {
            _isDisposed = true;
            _left.Dispose();
        }
    }

    private void DueAt(long timestamp)
    {
        Interlocked.Exchange(ref _dueAt, timestamp);
        if (_inputEnded.IsCancellationRequested)
        {
            Schedule();
        }
    }

    private void Schedule()
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                long now = Stopwatch.GetTimestamp();
                long due = _socket is { Connected: true } ? Math.Max(now, Volatile.Read(ref _dueAt)) : now;
                _left.CancelAfter(due == Never ? Timeout.InfiniteTimeSpan : Stopwatch.GetElapsedTime(now, due));
            }
        }
    }
}
