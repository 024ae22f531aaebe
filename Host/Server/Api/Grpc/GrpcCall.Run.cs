using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Runs a call: parses the headers, invokes the handler and writes the status.</summary>
internal sealed partial class GrpcCall
{
    private const string TimeoutHeader = "grpc-timeout";
    private const string VersionHeader = "client-api-version";
    private const string EncodingHeader = "grpc-encoding";

    /// <summary>Time for the client's own timer to end the call, so that it reports its usual error.</summary>
    private static readonly TimeSpan ClientTimerGrace = TimeSpan.FromMilliseconds(250);

    internal async Task RunAsync(GrpcMethodTable table, GrpcOptions options, ILogger logger)
    {
        Witness = options.Witness;
        if (!Accept(table, options))
        {
            Witness?.Refused(this);
            return;
        }

        _method.Started.Increment();
        _metrics.CountClient(_method.Type != GrpcMethodType.Unary, _request.Headers.TryGetValue(VersionHeader, out StringValues version) ? version.ToString() : null);
        long startedAt = Stopwatch.GetTimestamp();
        bool needsLeader = false;
        GrpcStatus status;
        Activity? rpc = RpcSpans.Start(this);
        Activity? operation = null;
        CancellationTokenRegistration stop = _method.IsOpenEnded ? CancelWhen(options.Stopping) : default;
        try
        {
            needsLeader = options.Leader?.Admit(this) ?? false;
            if (!_method.HasOneRequest)
            {
                _features.AllowIdleRequestBody();
            }
            else if (!await ReadAsync())
            {
                throw new GrpcStatusException(StatusCode.Internal, "grpc: the request message is missing");
            }

            BeginsWithHealthKey = Request.FirstSpan.StartsWith("\n\u0006health"u8);
            if (!_method.IsQuick)
            {
                await Task.Yield();
            }

            operation = RpcSpans.StartOperation(rpc, this);
            try
            {
                await _method.Handler(this);
            }
            catch (OutOfMemoryException) when (_method.HasOneRequest && !_method.MayWrite && !HasOutput)
            {
                // A read can be repeated, wherever it has met the collector's refusal.
                HeapLimit.ReleaseFreeRegions();
                await _method.Handler(this);
            }

            if (_method.HasOneRequest)
            {
                options.SlowRequests?.Responded(this, startedAt);
                await _reader.DrainAsync();
            }

            status = HasClientLeft ? StatusOfCancellation() : _status;
        }
        catch (Exception error)
        {
            status = StatusOf(error, logger);
        }

        TimeSpan took = Stopwatch.GetElapsedTime(startedAt);
        Witness?.Ended(this, status, took);
        if (_method.MayWrite && CallOutcomes.IsOfContext(status.Code))
        {
            status = await StatusOfInterruptedWriteAsync(status);
            took = Stopwatch.GetElapsedTime(startedAt);
        }

        // Waits for a running callback, which must not reach the next call of this object.
        await stop.DisposeAsync();
        if (needsLeader)
        {
            options.Leader!.Leave(this);
        }

        RpcSpans.End(rpc, operation, status);
        Complete(status);
        _method.Observe(took.TotalSeconds, status.Code == StatusCode.OK);
    }

    // No clock proves that the client's context has ended. Only a client that has left is not there to read the status.
    private async Task<GrpcStatus> StatusOfInterruptedWriteAsync(GrpcStatus status)
    {
        CancellationToken left = _lifetime.RequestAborted;
        await Task.Delay(ClientTimerGrace, left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return left.IsCancellationRequested ? status : CallOutcomes.ForWrite(status, DeadlinePassed);
    }

    private CancellationTokenRegistration CancelWhen(CancellationToken stopping)
    {
        MakeCancellable();
        return stopping.UnsafeRegister(static call => ((GrpcCall)call!).Cancel(EtcdErrors.Stopped), this);
    }

    /// <summary>Sets a call up from its headers; false when it is refused, in grpc-go's words, before it starts.</summary>
    private bool Accept(GrpcMethodTable table, GrpcOptions options)
    {
        Reset(table.Metrics);
        (_observer, ObservedUser) = (table.Observer, null);
        ServerMethod? method = table.Find(_request.Path);
        if (!HttpMethods.IsPost(_request.Method))
        {
            string text = $"Received a HEADERS frame with :method \"{_request.Method}\" which should be POST";
            return Refuse(StatusCodes.Status405MethodNotAllowed, new GrpcStatus(StatusCode.Internal, text));
        }

        IHeaderDictionary headers = _request.Headers;
        if (headers.TryGetValue(TimeoutHeader, out StringValues timeout))
        {
            if (!GrpcTimeout.TryParse(timeout.ToString(), out TimeSpan span))
            {
                string text = $"malformed grpc-timeout: \"{timeout}\"";
                return Refuse(StatusCodes.Status400BadRequest, new GrpcStatus(StatusCode.Internal, text));
            }

            _deadlineAt = Environment.TickCount64 + (long)Math.Ceiling(span.TotalMilliseconds);
        }

        if (method is null)
        {
            return Refuse(StatusCodes.Status200OK, table.Missing(_request.Path));
        }

        _method = method;
        return AcceptEncoding(headers, options);
    }

    private bool AcceptEncoding(IHeaderDictionary headers, GrpcOptions options)
    {
        string? encoding = headers.TryGetValue(EncodingHeader, out StringValues value) ? value.ToString() : null;
        bool gzip = encoding == GrpcCompression.Gzip;
        if (!gzip && !string.IsNullOrEmpty(encoding) && encoding != "identity")
        {
            string text = $"grpc: Decompressor is not installed for grpc-encoding \"{encoding}\"";
            _response.Headers["grpc-accept-encoding"] = GzipEncoding;
            return Refuse(StatusCodes.Status200OK, new GrpcStatus(StatusCode.Unimplemented, text));
        }

        // As grpc-go does, respond in gzip to a request in gzip.
        _deflate = gzip;
        _reader.Begin(_requestBody.Reader, options.MaxReceiveBytes, gzip, _deadlineAt);
        return true;
    }

    private void Reset(GrpcMetrics metrics)
    {
        _metrics = metrics;
        _method = null!;
        _output = null;
        _status = GrpcStatus.OK;
        _token = null;
        _canceledWith = null;
        _deadlineAt = 0;
        _deflate = false;
        BeginsWithHealthKey = false;
        UnflushedBytes = 0;
        SentBytes = 0;
    }

    internal bool Refuse(int httpStatus, GrpcStatus status)
    {
        _response.StatusCode = httpStatus;
        Outcome = status;
        WriteStatusInHeaders(status);
        return false;
    }

    private void Complete(GrpcStatus status)
    {
        _reader.End();
        _resultCharge.Set(0);

        // A failed read can end the handler before the abort reaches this token, and a disposed source is never cancelled.
        if (_tokenSource is not null && (status.Code != StatusCode.OK || _lifetime.RequestAborted.IsCancellationRequested))
        {
            _tokenSource.Cancel();
        }

        _tokenSource?.Dispose();
        _tokenSource = null;
        Outcome = status;
        _method.Handled(status.Code).Increment();
        if (!HasOutput && !_response.HasStarted)
        {
            WriteStatusInHeaders(status);
            return;
        }

        IHeaderDictionary trailers = Trailers;
        trailers.GrpcStatus = status.CodeHeader;
        if (status.MessageHeader.Count > 0)
        {
            trailers.GrpcMessage = status.MessageHeader;
        }
    }

    // The form that gRPC calls Trailers-Only: the whole response is one frame of headers.
    private void WriteStatusInHeaders(GrpcStatus status)
    {
        IHeaderDictionary headers = _response.Headers;
        headers.ContentType = ContentType;
        headers.GrpcStatus = status.CodeHeader;
        if (status.MessageHeader.Count > 0)
        {
            headers.GrpcMessage = status.MessageHeader;
        }
    }

    private GrpcStatus StatusOfCancellation()
        => _canceledWith ?? (DeadlinePassed ? GrpcStatus.DeadlineExceeded : GrpcStatus.Canceled);

    private GrpcStatus StatusOf(Exception error, ILogger logger)
    {
        switch (error)
        {
            case GrpcStatusException failure:
                return failure.Status;
            case EtcdException refusal:
                return EtcdErrors.Of(refusal);
            case CorruptedDataException corruption:
                logger.LogError(corruption, "{Method} read corrupt data", _method.Path);
                return EtcdErrors.Of(EtcdError.Corrupt);

            // What Kestrel's body and writer throw once the client has reset the stream or the connection is lost.
            case OperationCanceledException or IOException:
                return StatusOfCancellation();
            default:
                logger.LogError(error, "failed to serve {Method}", _method.Path);
                return new GrpcStatus(StatusCode.Unknown, $"internal error: {error.GetType().Name}");
        }
    }
}
