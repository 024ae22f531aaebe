using System.Diagnostics;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Client.GrpcClient;

/// <content>
/// Blocking mode: there is no reader loop, and the calling thread reads the socket itself. States and frames are the
/// same.
/// </content>
internal sealed partial class ClientConnection
{
    /// <summary>The length of the incomplete frame at the start of <c>_input</c>.</summary>
    private int _inputCount;

    /// <summary>Sends the preface. The first call need not wait for the server's settings.</summary>
    public void StartBlocking()
    {
        lock (_gate)
        {
            AppendPreface();
        }
    }

    public TResponse RunUnary<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method,
        TRequest request,
        TimeSpan? deadline,
        IReadOnlyList<KeyValuePair<string, string>>? metadata)
    {
        long begin = Stopwatch.GetTimestamp();
        UnaryCall<TRequest, TResponse> call;
        lock (_gate)
        {
            call = new UnaryCall<TRequest, TResponse>(this, StateOf(method), method) { Reusable = false };
            Prepare(call, deadline, metadata);
            BeginLocked(call, method, request, hasRequest: true);
        }

        FlushUnlessDeferred();
        while (!call.Ended)
        {
            ReadOnce(call, deadline is { } limit ? limit - Stopwatch.GetElapsedTime(begin) : null);
        }

        return call.Task.Result;
    }

    private void ReadOnce(ClientCall call, TimeSpan? left)
    {
        if (left <= TimeSpan.Zero)
        {
            Cancel(call, new GrpcCallException(StatusCode.DeadlineExceeded, "context deadline exceeded"));
            return;
        }

        try
        {
            _socket.ReceiveTimeout = left is { } limit ? (int)Math.Min(int.MaxValue, Math.Ceiling(limit.TotalMilliseconds)) : 0;
            Span<byte> free = _input.AsSpan(_inputCount);
            int read = _tls?.Read(free) ?? _socket.Receive(free);
            if (read == 0)
            {
                Abort(new GrpcCallException(StatusCode.Unavailable, "the server closed the connection"));
                return;
            }

            _inputCount += read;
            int used = Dispatch(_input.AsSpan(0, _inputCount));
            _inputCount -= used;
            _input.AsSpan(used, _inputCount).CopyTo(_input);
        }
        catch (GrpcCallException failure)
        {
            Abort(failure);
        }
        catch (Exception failure) when (IsTimeout(failure))
        {
            Cancel(call, new GrpcCallException(StatusCode.DeadlineExceeded, "context deadline exceeded"));
        }
        catch (Exception failure) when (IsLoss(failure))
        {
            Abort(Lost(failure));
        }
    }

    public static bool IsTimeout(Exception failure)
        => (failure as SocketException ?? failure.InnerException as SocketException)?.SocketErrorCode
            is SocketError.TimedOut or SocketError.WouldBlock;

    private void FlushBlocking()
    {
        try
        {
            while (TakeOutput())
            {
                if (_tls != null)
                {
                    _tls.Write(_sending.Written.Span);
                    continue;
                }

                ReadOnlySpan<byte> rest = _sending.Written.Span;
                while (!rest.IsEmpty)
                {
                    rest = rest[_socket.Send(rest)..];
                }
            }
        }
        catch (Exception failure) when (IsLoss(failure))
        {
            Abort(Lost(failure));
        }
    }

    // While another thread disposes a TLS stream, that calls itself unauthenticated instead of disposed.
    private static bool IsLoss(Exception failure)
        => failure is SocketException or IOException or InvalidOperationException;
}
