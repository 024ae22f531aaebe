using System.Net.Sockets;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Budgets;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// The server side of one HTTP/2 connection (RFC 9113). One loop reads and starts handlers; asynchronous handlers respond from any
/// thread. <c>_gate</c> guards everything that is written (streams, windows, output); no handler runs under it.
/// </summary>
internal sealed partial class ServerConnection : Http2Connection
{
    // Closing while the client is still sending resets the connection, which can discard the GOAWAY.
    public static readonly TimeSpan CloseGrace = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly IByteStream _bytes;
    private readonly ConnectionLimits _limits;
    private readonly ClientPings _pings;
    private readonly Dictionary<int, ServerStream> _streams = [];
    private readonly TaskCompletionSource _allServed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The number of running handlers, including those of reset streams.</summary>
    private long _serving;

    /// <summary>The number of fully received requests without a response.</summary>
    private int _due;

    /// <summary>The highest stream that may have been processed, which GOAWAY reports. Clients can safely retry later ones.</summary>
    private int _lastAccepted;
    private bool _isEnded;

    /// <param name="bytes">The connection.</param>
    /// <param name="client">The client's address and identity.</param>
    /// <param name="requests">Serves the requests.</param>
    /// <param name="limits">The stream limit and keepalive settings.</param>
    /// <param name="time">The clock for keepalive pings.</param>
    public ServerConnection(IByteStream bytes, IFeatureCollection client, IRequestHandler requests, ConnectionLimits limits, TimeProvider time)
    {
        _bytes = bytes;
        Client = client;
        _limits = limits;
        _pings = new ClientPings(limits.PingMinTime > TimeSpan.Zero ? limits.PingMinTime : PingMinTimeDefault, time);
        _floods = new FloodGuard(time);
        _time = time;
        Account = client.Get<ClientAccount>();
        _windows = new SendWindows(_streams);
        _pool = new StreamPool(this, requests, Account);
        _keepAlive = new KeepAlive(limits, time, isSilent => RunOrAbort(isSilent, PingOrLeave));
        _inputCharge = new BufferCharge(Account);
        _outputCharge = new BufferCharge(Account);
    }

    public IFeatureCollection Client { get; }

    /// <summary>Serves the client until it disconnects or violates the protocol. Completes when all handlers have returned.</summary>
    /// <param name="draining">Starts a graceful shutdown. The caller bounds it by aborting the connection.</param>
    public async Task RunAsync(CancellationToken draining = default)
    {
        try
        {
            Account?.Link.Connection = this;
            _isScreening = Dismissed is { IsEmpty: false };

            // SETTINGS must be the first frame, also if the server is already draining.
            Begin();
            using CancellationTokenRegistration drain = draining.UnsafeRegister(static connection => ((ServerConnection)connection!).Drain(), this);
            await ReadAsync();
        }
        catch (Http2Exception violation)
        {
            Report(violation);
            await SendAwayAsync(violation);
        }
        catch (Exception gone) when (gone is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The client disconnected.
        }
        finally
        {
            End();
        }

        await _allServed.Task;
    }

    /// <summary>Resets a stream.</summary>
    public void Reset(ServerStream stream, uint error)
    {
        bool mustSend;
        lock (_gate)
        {
            if (stream.IsClosed)
            {
                return;
            }

            AppendReset(stream.Id, error);
            AbortLocked(stream, "the request was aborted");
            CloseIfDoneLocked();
            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }

    /// <summary>Called when a request's handler has returned.</summary>
    public void Responded(ServerStream stream, bool hasFailed)
    {
        bool mustSend;
        lock (_gate)
        {
            _serving--;
            stream.HasResponded = true;
            if (stream.IsClosed)
            {
                _pool.Recycle(stream);
            }
            else if (hasFailed || IsEvicted)
            {
                AppendReset(stream.Id, Frames.ErrorInternal);
                CloseLocked(stream);
            }
            else
            {
                SendLocked(stream);
            }

            CloseIfDoneLocked();
            if (_due > 0 && !_isTaking)
            {
                // Pending responses often complete together, and can then share a packet.
                SendSoonLocked();
                return;
            }

            mustSend = TakeSendLocked();
        }

        SendIf(mustSend);
    }

    private void Open(int id, RequestHead head, bool isWhole)
    {
        ServerStream? stream;
        lock (_gate)
        {
            if (ClosesWhenSent || _drain == DrainState.Finishing)
            {
                // After the final GOAWAY, the client retries this stream on another connection.
                return;
            }

            _lastAccepted = id;

            if (_streams.Count >= _limits.StreamsMax)
            {
                AppendReset(id, Frames.ErrorRefusedStream);
                return;
            }

            stream = _pool.Take();
            if (stream is null)
            {
                RefuseOverBudgetLocked(id, head.IsGrpc, isWhole);
                return;
            }

            stream.Begin(id, head, _windows.Initial);
            _streams.Add(id, stream);
            _serving++;
            WatchStreamLimitLocked();
            if (head.AwaitsContinue && !isWhole)
            {
                AppendContinue(id);
            }
        }

        _pings.StreamOpened();
        if (isWhole)
        {
            Complete(stream, []);
        }

        _ready.Add(stream);
        _latest = stream;
    }

    /// <summary>The client has sent all of the request.</summary>
    /// <returns>Whether the handler waits for it.</returns>
    private bool Complete(ServerStream stream, ReadOnlySpan<byte> last)
    {
        bool mustWake = stream.Body.Add(last, isLast: true);
        lock (_gate)
        {
            if (!stream.IsClosed)
            {
                stream.IsDue = true;
                Interlocked.Increment(ref _due);
            }
        }

        return mustWake;
    }

    /// <summary>Closes the sending side of a stream, at most once.</summary>
    private void CloseLocked(ServerStream stream)
    {
        stream.IsClosed = true;
        _streams.Remove(stream.Id);
        _pings.StreamClosed();
        if (stream.IsDue)
        {
            stream.IsDue = false;
            Interlocked.Decrement(ref _due);
        }

        stream.Body.Drop();
        stream.Unsent.Clear();
        stream.ChargeUnsent();
        if (stream.AwaitsBufferSpace)
        {
            stream.AwaitsBufferSpace = false;
            stream.Response.Flushed(isGone: true);
        }

        if (stream.HasResponded)
        {
            _pool.Recycle(stream);
        }
    }

    /// <summary>Closes a stream before its response is complete, and cancels its handler.</summary>
    private void AbortLocked(ServerStream stream, string reason)
    {
        // Before the close, which may hand the object to the next request.
        stream.Fail(reason);
        CloseLocked(stream);
    }

    private void CloseIfDoneLocked()
    {
        if (_drain == DrainState.Finishing && _streams.Count == 0 && !ClosesWhenSent)
        {
            _closing |= Closing.Drained;
        }

        if (_isEnded && _serving == 0)
        {
            _allServed.TrySetResult();
        }
    }

    private void End()
    {
        _keepAlive.Stop();
        _holdTimer?.Dispose();
        lock (_gate)
        {
            _isEnded = true;
            SilenceBeforeLoss = ClosesWhenSent ? null : _keepAlive.Silence;
            _drainTimer?.Dispose();
            _tickTimer?.Dispose();

            // A protocol error followed these requests.
            _serving -= _ready.Count;
            foreach (ServerStream stream in _ready)
            {
                stream.HasResponded = true;
            }

            foreach (ServerStream stream in _streams.Values.ToArray())
            {
                AbortLocked(stream, "the client disconnected");
            }

            _filling.Clear();
            CloseIfDoneLocked();
        }

        _bytes.Close();
    }
}
