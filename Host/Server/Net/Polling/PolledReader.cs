using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace ActorEtcd.Host.Server.Net.Polling;

/// <summary>
/// Reads a socket when its <see cref="SocketPoller"/> reports it readable. A read never completes synchronously, so the caller always
/// releases its thread, which may have a WAL write to run next.
/// </summary>
internal sealed class PolledReader : IValueTaskSource<int>, IThreadPoolWorkItem, IDisposable
{
    private readonly Socket _socket;
    private readonly SocketPoller _poller;
    private readonly long _key;
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _buffer;
    private SocketFlags _flags;
    private CancellationToken _cancellation;
    private CancellationTokenRegistration _registration;

    /// <summary>Set while a read waits. The poller and a cancellation may both run the reader, and the one that clears it proceeds.</summary>
    private bool _isWaiting;
    private bool _hasRead;
    private bool _wasFull;

    public PolledReader(Socket socket, SocketPoller poller)
    {
        socket.Blocking = false;
        _socket = socket;
        _poller = poller;
        _key = poller.Add(this);
    }

    /// <param name="buffer">If it is empty, the read only waits until the socket is probably readable.</param>
    /// <returns>0 at the end of the stream. Shutting the socket down completes a pending read; closing it does not.</returns>
    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags, CancellationToken cancellation = default)
    {
        _read.Reset();
        (_buffer, _flags, _cancellation) = (buffer, flags, cancellation);
        return new ValueTask<int>(this, _read.Version);
    }

    /// <summary>Leaves the socket open.</summary>
    public void Dispose() => _poller.Remove(_key);

    void IThreadPoolWorkItem.Execute()
    {
        if (!Interlocked.Exchange(ref _isWaiting, false))
        {
            return;
        }

        if (_cancellation.IsCancellationRequested)
        {
            _read.SetException(new OperationCanceledException(_cancellation));
            return;
        }

        int count;
        SocketError error = SocketError.Success;
        try
        {
            count = _buffer.IsEmpty ? 0 : _socket.Receive(_buffer.Span, _flags, out error);
        }
        catch (ObjectDisposedException)
        {
            (count, error) = (0, SocketError.OperationAborted);
        }

        _wasFull = count > 0 && count == _buffer.Length;
        switch (error)
        {
            case SocketError.Success: _read.SetResult(count); break;
            case SocketError.WouldBlock: Ask(); break;
            default: _read.SetException(new SocketException((int)error)); break;
        }
    }

    int IValueTaskSource<int>.GetResult(short token)
    {
        _registration.Unregister();
        return _read.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        _read.OnCompleted(continuation, state, token, flags);
        _registration = _cancellation.UnsafeRegister(static reader => ((PolledReader)reader!).Queue(), this);
        if (_wasFull)
        {
            // More data is probably available.
            Volatile.Write(ref _isWaiting, true);
            Queue();
        }
        else
        {
            Ask();
        }
    }

    private void Queue() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    private void Ask()
    {
        // Before the call: another thread may read before it returns.
        (bool isFirst, CancellationToken cancellation) = (!_hasRead, _cancellation);
        _hasRead = true;
        Interlocked.Exchange(ref _isWaiting, true);
        try
        {
            _poller.Ask(_socket, _key, isFirst);
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            if (Interlocked.Exchange(ref _isWaiting, false))
            {
                _read.SetException(failure);
            }
        }

        // A cancellation that came while no read was waiting had no effect.
        if (cancellation.IsCancellationRequested)
        {
            Queue();
        }
    }
}
