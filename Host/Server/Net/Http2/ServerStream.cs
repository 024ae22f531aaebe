using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// One request and its response, as handlers see them. The object belongs to its connection and serves later requests too.
/// What the connection keeps here is guarded by the connection's gate.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A CancellationTokenSource without a timer needs no disposal.")]
internal sealed class ServerStream
    : IFeatureCollection,
    IHttpRequestFeature,
    IHttpResponseFeature,
    IHttpResponseBodyFeature,
    IHttpResponseTrailersFeature,
    IRequestBodyPipeFeature,
    IHttpRequestLifetimeFeature,
    IHttpMinRequestBodyDataRateFeature,
    IDismissalFeature,
    ILossFeature,
    IThreadPoolWorkItem
{
    private static readonly Task Unserved = Task.FromCanceled(new CancellationToken(canceled: true));

    /// <summary>Reading this much of a response restarts its deadline.</summary>
    private const int ProgressBytes = 64 * 1024;

    private readonly ServerConnection _connection;
    private readonly IRequestHandler _requests;
    private readonly Action _served;
    private readonly Lock _lifetime = new();
    private readonly BufferCharge _unsentCharge;
    private readonly BufferCharge _headCharge;
    private RequestHead _head = null!;
    private IHeaderDictionary _requestHeaders = null!;
    private Task _serving = Task.CompletedTask;
    private CancellationTokenSource? _aborted;
    private bool _isFailed;
    private bool _mayIdle;
    private int _unreadSeconds;
    private int _progress;

    public ServerStream(ServerConnection connection, IRequestHandler requests)
    {
        _connection = connection;
        _requests = requests;
        _served = Served;
        Body = new RequestBody(this, new BufferCharge(connection.Account));
        _headCharge = new BufferCharge(connection.Account);
        _unsentCharge = new BufferCharge(connection.Account);
        Response = new ResponseBody(this);
    }

    public RequestBody Body { get; }

    public ResponseBody Response { get; }

    public HeaderList ResponseHeaders { get; } = new();

    public HeaderList ResponseTrailers { get; } = new();

    /// <summary>Handler state that is reused by later requests on this object.</summary>
    public object? Context { get; set; }

    public int StatusCode { get; set; }

    public int Id { get; private set; }

    public bool IsGrpc => _head.IsGrpc;

    public string Path => _head.Path;

    /// <summary>Whether this is a HEAD request.</summary>
    public bool IsHead => ReferenceEquals(_head.Method, HttpMethods.Head);

    /// <summary>The stream's send window, in bytes.</summary>
    public long SendWindow { get; set; }

    /// <summary>The request's content-length; null if it has none.</summary>
    public DeclaredLength? Declared { get; private set; }

    /// <summary>Flushed data that is waiting for window.</summary>
    public OutputBuffer Unsent { get; } = new(isShared: true);

    public bool HasStarted { get; set; }

    /// <summary>The handler has returned, so the unsent data is final.</summary>
    public bool HasResponded { get; set; }

    /// <summary>No more frames are sent on this stream.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Whether a flush is waiting for the client to read.</summary>
    public bool AwaitsBufferSpace { get; set; }

    /// <summary>Whether the stream is in the connection's window queue, possibly since an earlier request.</summary>
    public bool AwaitsWindow { get; set; }

    /// <summary>The request is fully received and has no response yet.</summary>
    public bool IsDue { get; set; }

    /// <summary>Consumed bytes for which no WINDOW_UPDATE was sent yet. Changed atomically.</summary>
    public int Uncredited;

    /// <summary>Received bytes for which no WINDOW_UPDATE was sent yet. Changed atomically.</summary>
    public int WindowUsed;

    public void Begin(int id, RequestHead head, long sendWindow)
    {
        Id = id;
        _head = head;
        _headCharge.Set(head.Bytes);
        _requestHeaders = head.IsGrpc ? head.Headers : head.Headers.Copy();
        SendWindow = sendWindow;
        Declared = head.ContentLength is { } length ? new DeclaredLength(length) : null;
        StatusCode = StatusCodes.Status200OK;
        HasStarted = HasResponded = IsClosed = AwaitsBufferSpace = IsDue = false;
        Uncredited = WindowUsed = _unreadSeconds = _progress = 0;

        // Reset here too, because late data can race with the end of the previous request.
        Body.Reset();
        _isFailed = _mayIdle = false;
        _aborted = null;
    }

    /// <summary>Clears all state of a completed request.</summary>
    public void End()
    {
        Body.Reset();
        Response.Clear();
        ResponseHeaders.Clear();
        ResponseTrailers.Clear();
        _serving = Task.CompletedTask;
    }

    /// <summary>
    /// Starts the handler. Calls run on the connection's reader until they have to wait; all else may take long or block.
    /// </summary>
    public void Serve()
    {
        if (IsGrpc)
        {
            Execute();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    public void Execute()
    {
        try
        {
            _serving = _requests.ServeAsync(this);
        }
        catch (OutOfMemoryException)
        {
            _serving = Unserved;
        }

        if (_serving.IsCompleted)
        {
            Served();
        }
        else
        {
            _serving.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_served);
        }
    }

    /// <summary>Releases the charges of an object that is not reused.</summary>
    public void Discard()
    {
        Body.Reset();
        _headCharge.Set(0);
    }

    public void ChargeUnsent() => _unsentCharge.Set(Unsent.Capacity);

    /// <summary>Records that response bytes fitted into the client's window.</summary>
    public void Sent(int bytes, bool isAll)
    {
        _progress += bytes;
        if (isAll || _progress >= ProgressBytes)
        {
            _progress = _unreadSeconds = 0;
        }
    }

    /// <summary>Counts one second of waiting for the client.</summary>
    public void CountSecond()
    {
        _unreadSeconds = Unsent.Count > 0 ? _unreadSeconds + 1 : 0;
        Body.CountWaiting(1, _mayIdle);
    }

    public bool IsPast(ClientDeadlines deadlines)
        => Body.CountWaiting(0, _mayIdle) > deadlines.Request || _unreadSeconds > deadlines.Response;

    /// <summary>The stream was reset or the client disconnected, so fail pending reads and writes. Runs no handler code.</summary>
    public void Fail(string reason)
    {
        CancellationTokenSource? aborted;
        lock (_lifetime)
        {
            _isFailed = true;
            aborted = _aborted;
        }

        // Asynchronously, because the connection's reader must not run cancellation callbacks.
        _ = aborted?.CancelAsync();
        Body.Fail(new IOException(reason));
    }

    public void Credit(int bytes) => _connection.Credit(this, bytes);

    public ValueTask<FlushResult> FlushAsync() => _connection.FlushAsync(this);

    private void Served() => _connection.RunOrAbort(
        this, static stream => stream._connection.Responded(stream, !stream._serving.IsCompletedSuccessfully));

    #region Features

    bool IFeatureCollection.IsReadOnly => true;

    int IFeatureCollection.Revision => 0;

    object? IFeatureCollection.this[Type key]
    {
        get => key.IsInstanceOfType(this) ? this : _connection.Client[key];
        set => throw new NotSupportedException("Request features are read-only.");
    }

    TFeature? IFeatureCollection.Get<TFeature>()
        where TFeature : default
        => this is TFeature own ? own : _connection.Client.Get<TFeature>();

    void IFeatureCollection.Set<TFeature>(TFeature? instance)
        where TFeature : default
        => throw new NotSupportedException("Request features are read-only.");

    IEnumerator<KeyValuePair<Type, object>> IEnumerable<KeyValuePair<Type, object>>.GetEnumerator() => _connection.Client.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => _connection.Client.GetEnumerator();

    string IHttpRequestFeature.Protocol { get => HttpProtocol.Http2; set => throw new NotSupportedException(); }

    string IHttpRequestFeature.Scheme { get => _head.Scheme; set => throw new NotSupportedException(); }

    string IHttpRequestFeature.Method { get => _head.Method; set => throw new NotSupportedException(); }

    string IHttpRequestFeature.PathBase { get => string.Empty; set => throw new NotSupportedException(); }

    string IHttpRequestFeature.Path { get => _head.Path; set => throw new NotSupportedException(); }

    string IHttpRequestFeature.QueryString { get => _head.Query; set => throw new NotSupportedException(); }

    string IHttpRequestFeature.RawTarget { get => _head.Target; set => throw new NotSupportedException(); }

    IHeaderDictionary IHttpRequestFeature.Headers { get => _requestHeaders; set => _requestHeaders = value; }

    Stream IHttpRequestFeature.Body { get => Body.AsStream(leaveOpen: true); set => throw new NotSupportedException(); }

    PipeReader IRequestBodyPipeFeature.Reader => Body;

    string? IHttpResponseFeature.ReasonPhrase { get; set; }

    IHeaderDictionary IHttpResponseFeature.Headers { get => ResponseHeaders; set => throw new NotSupportedException(); }

    Stream IHttpResponseFeature.Body { get => Response.AsStream(leaveOpen: true); set => throw new NotSupportedException(); }

    IHeaderDictionary IHttpResponseTrailersFeature.Trailers { get => ResponseTrailers; set => throw new NotSupportedException(); }

    PipeWriter IHttpResponseBodyFeature.Writer => Response;

    Stream IHttpResponseBodyFeature.Stream => Response.AsStream(leaveOpen: true);

    CancellationToken IHttpRequestLifetimeFeature.RequestAborted
    {
        get
        {
            lock (_lifetime)
            {
                if (_aborted is null)
                {
                    _aborted = new CancellationTokenSource();
                    if (_isFailed)
                    {
                        _aborted.Cancel();
                    }
                }

                return _aborted.Token;
            }
        }

        set => throw new NotSupportedException();
    }

    MinDataRate? IHttpMinRequestBodyDataRateFeature.MinDataRate { get => throw new NotSupportedException(); set => _mayIdle = value is null; }

    void IHttpRequestLifetimeFeature.Abort() => _connection.Reset(this, Frames.ErrorCancel);

    bool IDismissalFeature.IsFirstCall => Id == 1;

    void IDismissalFeature.Dismiss(Func<bool> causeLasts, bool isUnprocessed)
        => _connection.Dismiss(causeLasts, isUnprocessed ? this : null);

    TimeSpan? ILossFeature.SilenceBeforeLoss => _connection.SilenceBeforeLoss;

    void IHttpResponseFeature.OnStarting(Func<object, Task> callback, object state) => throw new NotSupportedException();

    void IHttpResponseFeature.OnCompleted(Func<object, Task> callback, object state) => throw new NotSupportedException();

    void IHttpResponseBodyFeature.DisableBuffering()
    {
        // Flushed data is never buffered.
    }

    async Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken) => await FlushAsync();

    Task IHttpResponseBodyFeature.CompleteAsync() => throw new NotSupportedException("A response completes only when its handler returns.");

    Task IHttpResponseBodyFeature.SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken)
        => throw new NotSupportedException("Sending files is not supported.");

    #endregion
}
