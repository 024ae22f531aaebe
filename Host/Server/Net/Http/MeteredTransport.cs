using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using ActorEtcd.Host.Server.Net.Budgets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Charges what Kestrel buffers for an HTTP/1.1 connection: the request line and headers, and responses that the client has not read.
/// Handlers charge request bodies themselves. Since it knows where requests begin and end, it also applies
/// <see cref="HalfClose"/> and <see cref="RequestLineShim"/>.
/// </summary>
internal sealed class MeteredTransport : IDuplexPipe, IBudgetedConnection
{
    private const long UnknownLength = long.MaxValue;

    private readonly ClientAccount _account;
    private readonly IConnectionLifetimeNotificationFeature? _lifetime;
    private readonly HalfClose _halfClose;
    private readonly RequestLineShim _line = new();
    private readonly Reader _input;
    private readonly Writer _output;

    private MeteredTransport(
        IDuplexPipe inner, ClientAccount account, IConnectionLifetimeNotificationFeature? lifetime, HalfClose halfClose)
    {
        _account = account;
        _lifetime = lifetime;
        _halfClose = halfClose;
        _input = new Reader(inner.Input, account, halfClose, _line);
        _output = new Writer(inner.Output, new BufferCharge(account), halfClose);
    }

    public PipeReader Input => _input;

    public PipeWriter Output => _output;

    /// <summary>Must be the last middleware.</summary>
    public static void Use(ListenOptions listen) => listen.Use(next => async connection =>
    {
        IDuplexPipe inner = connection.Transport;
        ClientAccount account = connection.Features.GetRequiredFeature<ClientAccount>();
        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        CancellationToken inputEnded = connection.ConnectionClosed;
        using var halfClose = new HalfClose(account.Link.Socket, inputEnded);
        var metered = new MeteredTransport(inner, account, lifetime, halfClose);
        (connection.Transport, connection.ConnectionClosed) = (metered, halfClose.Left);
        account.Link.Connection = metered;
        connection.Features.Set(metered);
        try
        {
            await next(connection);
        }
        finally
        {
            (connection.Transport, connection.ConnectionClosed) = (inner, inputEnded);
        }
    });

    /// <summary>The headers are complete, and what follows is the body.</summary>
    public void BeginRequest(IFeatureCollection request)
    {
        IHttpRequestFeature head = request.GetRequiredFeature<IHttpRequestFeature>();
        _line.BeginRequest(head);
        _halfClose.BeginRequest(head.Path);
        IHeaderDictionary headers = head.Headers;
        _input.BodyBytesLeft = headers.ContentLength ?? (headers.TransferEncoding.Count > 0 || headers.Upgrade.Count > 0 ? UnknownLength : 0);
    }

    /// <summary>The handler has returned. Kestrel now discards what it left of the body.</summary>
    public void EndRequest(IFeatureCollection request)
    {
        _line.EndRequest();
        _halfClose.EndRequest();
        _input.ReleaseHeaders();
        if (_input.BodyBytesLeft < UnknownLength / 2)
        {
            return;
        }

        if (request.Get<IHttpRequestTrailersFeature>()?.Available == true || request.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody != true)
        {
            _input.BodyBytesLeft = 0;
        }
        else
        {
            // The next request could not be told from the rest of this one.
            Drain();
        }
    }

    /// <summary>The only request of the connection is the one that asks for memory.</summary>
    public bool EndStalledStreams() => false;

    /// <summary>The current response gets <c>Connection: close</c>.</summary>
    public void Drain() => _lifetime?.RequestClose();

    public void CheckDeadlines(ClientDeadlines deadlines)
    {
        if (_output.CountBlockedSecond() > deadlines.Response)
        {
            _account.Evict(ClientEnding.Timeout);
        }
    }

    private sealed class Reader(PipeReader inner, ClientAccount account, HalfClose halfClose, RequestLineShim line)
        : PipeReader
    {
        private readonly BufferCharge _charge = new(account);
        private ReadOnlySequence<byte> _buffer;
        private long _consumed;

        /// <summary>The bytes at the start of the next buffer that Kestrel has already examined.</summary>
        private long _examined;

        public long BodyBytesLeft { get; set; }

        public void ReleaseHeaders()
        {
            _consumed = 0;
            _charge.Set(0);
        }

        public override bool TryRead(out ReadResult result)
        {
            bool any = inner.TryRead(out result);
            result = any ? Present(result) : result;
            return any;
        }

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            ReadResult result = account.IsEvicted ? throw new ConnectionAbortedException() : await inner.ReadAsync(cancellationToken);
            return Present(result);
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            long bytes = _buffer.IsEmpty ? 0 : _buffer.Slice(_buffer.Start, consumed).Length;
            _examined = _buffer.IsEmpty ? 0 : _buffer.Slice(consumed, examined).Length;
            if (BodyBytesLeft > 0)
            {
                BodyBytesLeft -= bytes;
            }
            else if (!_buffer.IsEmpty)
            {
                // Consumed headers become UTF-16 strings, and Kestrel's pool keeps the blocks in which they arrived.
                _consumed += bytes;
                _charge.Set((3 * _consumed) + _examined);
            }

            _buffer = default;
            inner.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

        private ReadResult Present(ReadResult result)
        {
            _buffer = result.Buffer;
            bool hasNewBytes = _buffer.Length > _examined;
            if (BodyBytesLeft == 0)
            {
                line.Hide(_buffer);
            }
            else if (hasNewBytes)
            {
                halfClose.Restart();
            }

            // Kestrel takes a body for truncated if the end of the input comes with it.
            return new ReadResult(_buffer, result.IsCanceled, result.IsCompleted && !hasNewBytes);
        }
    }

    private sealed class Writer(PipeWriter inner, BufferCharge charge, HalfClose halfClose) : PipeWriter
    {
        /// <summary>What the socket's pipe already holds when a flush blocks.</summary>
        private const int PipeBytes = 64 * 1024;

        private long _unflushed;

        /// <summary>Counted from 1 while a flush is blocked, and 0 otherwise.</summary>
        private int _blockedSeconds;

        public override bool CanGetUnflushedBytes => true;

        public override long UnflushedBytes => _unflushed;

        public int CountBlockedSecond()
        {
            int seconds = Volatile.Read(ref _blockedSeconds);
            return seconds > 0 && Interlocked.CompareExchange(ref _blockedSeconds, seconds + 1, seconds) == seconds ? seconds : 0;
        }

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void Advance(int bytes)
        {
            _unflushed += bytes;
            inner.Advance(bytes);
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            long bytes = _unflushed;
            _unflushed = 0;
            ValueTask<FlushResult> flush = inner.FlushAsync(cancellationToken);
            return flush.IsCompleted ? flush : WaitAsync(flush, bytes);
        }

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

        private async ValueTask<FlushResult> WaitAsync(ValueTask<FlushResult> flush, long bytes)
        {
            // The handler still holds its own copy.
            charge.Set((2 * bytes) + PipeBytes);
            Volatile.Write(ref _blockedSeconds, 1);
            halfClose.Suspend();
            try
            {
                return await flush;
            }
            finally
            {
                Volatile.Write(ref _blockedSeconds, 0);
                halfClose.Restart();
                charge.Set(0);
            }
        }
    }
}
