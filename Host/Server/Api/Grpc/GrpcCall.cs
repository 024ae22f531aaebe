using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Audit;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>
/// One call, as its handler sees it. One reader and one writer may work at the same time; two writers may not.
/// The object belongs to the HTTP/2 stream and serves the next call after this one.
/// </summary>
internal sealed partial class GrpcCall : IRemoteCaller
{
    private const int UnknownBytesMax = 4096;

    private readonly IFeatureCollection _features;
    private readonly IHttpRequestFeature _request;
    private readonly IHttpResponseFeature _response;
    private readonly IHttpResponseBodyFeature _responseBody;
    private readonly IRequestBodyPipeFeature _requestBody;
    private readonly IHttpRequestLifetimeFeature _lifetime;
    private readonly GrpcFrameReader _reader;
    private readonly BufferCharge _resultCharge;

    private ServerMethod _method = null!;
    private GrpcMetrics _metrics = null!;
    private IMessageObserver? _observer;
    private PipeWriter? _output;
    private GrpcStatus _status = GrpcStatus.OK;
    private CancellationTokenSource? _tokenSource;
    private CancellationToken? _token;
    private volatile GrpcStatus? _canceledWith;
    private long _deadlineAt;
    private bool _deflate;

    internal GrpcCall(IFeatureCollection features)
    {
        _features = features;
        _request = features.GetRequiredFeature<IHttpRequestFeature>();
        _response = features.GetRequiredFeature<IHttpResponseFeature>();
        _responseBody = features.GetRequiredFeature<IHttpResponseBodyFeature>();
        _requestBody = features.GetRequiredFeature<IRequestBodyPipeFeature>();
        _lifetime = features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        Account = features.Get<ClientAccount>();
        _reader = new GrpcFrameReader(new BufferCharge(Account));
        _resultCharge = new BufferCharge(Account);
    }

    /// <summary>The budget of the client's connection; null for a call without one.</summary>
    public ClientAccount? Account { get; }

    public SemaphoreSlim? Turns => Account?.Link.Turns;

    string IRemoteCaller.ConnectionName => Account?.Link.Name ?? string.Empty;

    bool IRemoteCaller.IsProbe => RequestHeaders.ContainsKey(CallOutcomes.Probe.Key);

    public ServerMethod Method => _method;

    /// <summary>
    /// The encoded request: a view of the connection's buffers, valid until the handler's task ends, or until the next
    /// read of a stream.
    /// </summary>
    public ReadOnlySequence<byte> Request => _reader.Payload;

    public IHeaderDictionary RequestHeaders => _request.Headers;

    /// <summary>Metadata sent with the status.</summary>
    public IHeaderDictionary Trailers => _features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers;

    /// <summary>
    /// Cancelled when the client cancels, the connection is lost or the deadline passes. Created lazily, so a
    /// handler that does not use it pays nothing.
    /// </summary>
    public CancellationToken CancellationToken => _token ??= _deadlineAt == 0 ? _lifetime.RequestAborted : MakeToken(CreateSource());

    /// <summary>The client of this call, also once the object serves the next. Cheaper than <see cref="CancellationToken"/>: it has no timer.</summary>
    public Caller Caller
        => new CallerWithDeadline(_deadlineAt, _token ?? _lifetime.RequestAborted) { UsersCheck = UsersCheck };

    /// <summary>Set while a member's guard runs the handler without a read barrier.</summary>
    public UsersCheck? UsersCheck { get; set; }

    /// <summary>Kept under a <see cref="UsersCheck"/>, because the handler may run again.</summary>
    public IMessage? ParsedRequest { get; set; }

    /// <summary>The time left until the client's deadline; null when it set none.</summary>
    public TimeSpan? Remaining => _deadlineAt == 0
        ? null
        : TimeSpan.FromMilliseconds(Math.Max(0, _deadlineAt - Environment.TickCount64));

    public EndPoint? RemoteEndPoint =>
        _features.Get<IHttpConnectionFeature>() is { RemoteIpAddress: { } address } connection
            ? new IPEndPoint(address, connection.RemotePort)
            : null;

    /// <summary>Null for a Unix socket and for calls from within the process.</summary>
    public IPAddress? RemoteAddress => _features.Get<IHttpConnectionFeature>()?.RemoteIpAddress;

    /// <summary>Whether the call comes through the JSON gateway.</summary>
    public bool IsJson { get; init; }

    public CallerConnection Connection => _features.Get<IHttpConnectionFeature>() is { } connection
        ? new(connection.RemoteIpAddress, IsJson ? 0 : connection.RemotePort)
        : default;

    /// <inheritdoc cref="ILossFeature.SilenceBeforeLoss"/>
    public TimeSpan? SilenceBeforeLoss => _features.Get<ILossFeature>()?.SilenceBeforeLoss;

    /// <summary>The handler of a stream tells it of the failures that do not end the call.</summary>
    public ICallWitness? Witness { get; private set; }

    /// <summary>Whether the request's first field is the key <c>health</c>. It outlasts the request.</summary>
    public bool BeginsWithHealthKey { get; private set; }

    /// <summary>Where the <see cref="IMessageObserver"/> caches the call's user. Not for access control.</summary>
    public string? ObservedUser { get; set; }

    /// <summary>Set while a member's guard records the call.</summary>
    public AuditRecord? Audit { get; set; }

    /// <summary>The common name of a client that was verified by its certificate; null otherwise.</summary>
    public string? VerifiedClientName => _features.Get<IVerifiedClient>()?.CommonName;

    /// <summary>Whether a verified certificate names no user. Never so for calls of the JSON gateway.</summary>
    public bool HasNamelessCertificate => _features.Get<ClientKey>() is not null;

    /// <summary>Set only by the JSON gateway, because all clients of a gRPC proxy share the proxy's key.</summary>
    public ClientKey? JsonClientKey { get; init; }

    /// <summary>See <see cref="EndRequestsWhenClientLeaves"/>.</summary>
    public bool HasClientLeft => _reader.IsLost;

    private bool DeadlinePassed => _deadlineAt != 0 && Environment.TickCount64 >= _deadlineAt;

    /// <summary>Awaits a result until the client's deadline. A write also needs the <see cref="Caller"/>, to end with it.</summary>
    public ValueTask<T> WithinDeadline<T>(ValueTask<T> response)
        => _deadlineAt == 0 || response.IsCompleted ? response : WaitForAsync(response);

    /// <summary>The metadata value of a name, or null. Several values are joined by commas, as gRPC says.</summary>
    public string? Metadata(string name) =>
        _request.Headers.TryGetValue(name, out Microsoft.Extensions.Primitives.StringValues value) ? value.ToString() : null;

    /// <summary>Parses the call's single request and releases its buffers.</summary>
    public TRequest ParseRequest<TRequest>(MessageParser<TRequest> parser)
        where TRequest : IMessage<TRequest>
    {
        if (ParsedRequest is TRequest parsed)
        {
            return parsed;
        }

        TRequest request = HeapLimit.WithLargeArrays((parser, Request), static of => Parse(of.parser, of.Request));
        ParsedRequest = UsersCheck is null ? null : request;
        _reader.Release();
        return request;
    }

    /// <summary>The requests of a streaming call.</summary>
    public GrpcRequestStream<TRequest> Requests<TRequest>(MessageParser<TRequest> parser)
        where TRequest : IMessage<TRequest> => new(this, parser);

    /// <summary>Reads the next request of a stream into <see cref="Request"/>; false at the end.</summary>
    public ValueTask<bool> ReadAsync()
    {
        ValueTask<bool> read = _reader.ReadAsync();
        if (!read.IsCompletedSuccessfully)
        {
            return CountWhenDone(read);
        }

        bool any = read.Result;
        CountReceived(any);
        return new ValueTask<bool>(any);
    }

    /// <summary>
    /// For a stream that its client normally ends by leaving: a waiting read then returns false, and sets
    /// <see cref="HasClientLeft"/>. An exception would be thrown again at every await on its way.
    /// </summary>
    public void EndRequestsWhenClientLeaves() => _reader.EndsWhenLost = true;

    /// <summary>Sets the status that the call returns after its handler. Messages already written are still sent.</summary>
    public void Fail(GrpcStatus status) => _status = status;

    /// <summary>
    /// Cancels the call from any thread while its handler runs. The current or next read throws the status, and a cancellable call's
    /// token is cancelled.
    /// </summary>
    public void Cancel(GrpcStatus status)
    {
        _reader.Cancel(status);
        if (_tokenSource is { } source)
        {
            _canceledWith = status;
            source.Cancel();
        }
    }

    /// <summary>See <see cref="IDismissalFeature"/>. A client of the JSON gateway loses its connection.</summary>
    public void DismissClient(Func<bool> causeLasts, bool isUnprocessed)
    {
        if (_features.Get<IDismissalFeature>() is { } connection)
        {
            connection.Dismiss(causeLasts, isUnprocessed);
        }
        else
        {
            Account?.Link.Abort?.Invoke();
        }
    }

    /// <summary>Whether this is the first call of its HTTP/2 connection, and has had no response.</summary>
    public bool IsFirstAttempt => !HasOutput && _features.Get<IDismissalFeature>() is { IsFirstCall: true };

    /// <summary>Whether <see cref="Cancel"/> has told the client to repeat the call at another member.</summary>
    public bool IsSentElsewhere() => _canceledWith == CallOutcomes.TryElsewhere;

    /// <summary>The call's final status, once it has completed.</summary>
    internal GrpcStatus Outcome { get; private set; } = GrpcStatus.OK;

    /// <summary>Lets <see cref="Cancel"/> reach a handler that waits on its token instead of reading.</summary>
    internal void MakeCancellable() => _token ??= MakeToken(CreateSource());

    internal static TRequest Parse<TRequest>(MessageParser<TRequest> parser, in ReadOnlySequence<byte> payload)
        where TRequest : IMessage<TRequest>
    {
        try
        {
            // A proxy passes unknown fields on, but decoded they can take 150 times their size. So only a few are kept.
            if (payload.Length > UnknownBytesMax && parser.WithDiscardUnknownFields(true).ParseFrom(payload) is var known
                && payload.Length - known.CalculateSize() is <= 0 or > UnknownBytesMax)
            {
                return known;
            }

            return payload.IsSingleSegment ? parser.ParseFrom(payload.FirstSpan) : parser.ParseFrom(payload);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new GrpcStatusException(StatusCode.Internal, $"grpc: error unmarshalling request: {error.Message}");
        }
    }

    private async ValueTask<T> WaitForAsync<T>(ValueTask<T> response)
    {
        try
        {
            return await response.AsTask().Observed().WaitAsync(Remaining!.Value);
        }
        catch (TimeoutException)
        {
            throw GrpcStatus.DeadlineExceeded.ToException();
        }
    }

    private async ValueTask<bool> CountWhenDone(ValueTask<bool> read)
    {
        bool any = await read;
        CountReceived(any);
        return any;
    }

    private void CountReceived(bool any)
    {
        if (any)
        {
            _method.MessagesReceived.Increment();
            _metrics.ReceivedBytes.Add(Request.Length);
            _observer?.Received(this);
        }
    }

    private CancellationTokenSource CreateSource()
        => _tokenSource = CancellationTokenSource.CreateLinkedTokenSource(_lifetime.RequestAborted);

    private CancellationToken MakeToken(CancellationTokenSource source)
    {
        if (Remaining is { } remaining)
        {
            source.CancelAfter(remaining);
        }

        return source.Token;
    }

    private sealed class CallerWithDeadline(long deadlineAt, CancellationToken cancellation) : Caller(cancellation)
    {
        public override bool HasLeft => base.HasLeft || (deadlineAt != 0 && Environment.TickCount64 >= deadlineAt);
    }
}
