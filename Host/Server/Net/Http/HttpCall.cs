using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Audit;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>One plain HTTP request and its response.</summary>
internal sealed class HttpCall : IRemoteCaller
{
    private readonly IFeatureCollection _features;
    private readonly IHttpRequestFeature _request;
    private readonly IHttpResponseFeature _response;
    private readonly IHttpResponseBodyFeature _body;
    private Dictionary<string, StringValues>? _query;
    private BufferCharge? _bodyCharge;
    private byte[]? _readBody;
    private bool _isBodyRead;

    internal HttpCall(IFeatureCollection features)
    {
        _features = features;
        _request = features.GetRequiredFeature<IHttpRequestFeature>();
        _response = features.GetRequiredFeature<IHttpResponseFeature>();
        _body = features.GetRequiredFeature<IHttpResponseBodyFeature>();
    }

    public string Method => _request.Method;

    public string Path => _request.Path;

    /// <summary>The path as Go decodes it: unescaped, but not normalized.</summary>
    public string GoPath => GoUrl.Unescape(RawPath, plusIsBlank: false);

    /// <summary>The raw query string, without the question mark.</summary>
    public string RawQuery => _request.QueryString.Length > 1 ? _request.QueryString[1..] : string.Empty;

    public string Scheme => _request.Scheme;

    public IHeaderDictionary RequestHeaders => _request.Headers;

    public IHeaderDictionary ResponseHeaders => _response.Headers;

    public IReadOnlyDictionary<string, StringValues> Query => _query ??= QueryHelpers.ParseQuery(_request.QueryString);

    /// <summary>Cancelled when the client disconnects.</summary>
    public CancellationToken Aborted => _features.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;

    public Caller Caller => new(Aborted) { UsersCheck = UsersCheck };

    /// <summary>Set while a member's guard runs the handler without a read barrier.</summary>
    public UsersCheck? UsersCheck { get; set; }

    public PipeReader RequestBody => _features.GetRequiredFeature<IRequestBodyPipeFeature>().Reader;

    /// <summary>For responses that stream: set status and headers first.</summary>
    public PipeWriter ResponseBody => _body.Writer;

    /// <summary>Set while a member's guard runs the call.</summary>
    public AuditRecord? Audit { get; set; }

    /// <summary>The v3 user that a member's guard has verified for the call; anonymous if it needed none.</summary>
    public Credentials Credentials { get => field.Until(Aborted); set; }

    /// <summary>The hash that the request's password was found to match.</summary>
    public Bytes? VerifiedHash { get; set; }

    public int Status => _response.StatusCode;

    internal bool HasStarted => _response.HasStarted;

    internal IHttpConnectionFeature? Connection => _features.Get<IHttpConnectionFeature>();

    SemaphoreSlim? IRemoteCaller.Turns => Account?.Link.Turns;

    CancellationToken IRemoteCaller.CancellationToken => Aborted;

    internal ClientAccount? Account => _features.Get<ClientAccount>();

    /// <summary>The name in the client's certificate, when the server verified it; null otherwise.</summary>
    internal string? VerifiedClientName => _features.Get<IVerifiedClient>()?.CommonName;

    internal ClientKey? ClientKey => _features.Get<ClientKey>();

    /// <summary>The raw path. The request target may be an absolute URL, as proxies send it.</summary>
    internal string RawPath
    {
        get
        {
            string target = _request.RawTarget;
            int scheme = target.StartsWith('/') ? -1 : target.IndexOf("://", StringComparison.Ordinal);
            int start = scheme < 0 ? 0 : target.IndexOf('/', scheme + 3);
            string path = start < 0 ? "/" : target[start..];
            int end = path.IndexOf('?', StringComparison.Ordinal);
            return end < 0 ? path : path[..end];
        }
    }

    /// <summary>Upgrades the connection to another protocol; null if it cannot be upgraded.</summary>
    internal IHttpUpgradeFeature? Upgrade => _features.Get<IHttpUpgradeFeature>();

    public void Abort() => _features.GetRequiredFeature<IHttpRequestLifetimeFeature>().Abort();

    public void SetStatus(int status) => _response.StatusCode = status;

    /// <summary>Exempts a stream of requests from the deadline between its messages.</summary>
    public void AllowIdleRequestBody() => _features.AllowIdleRequestBody();

    /// <summary>Charges the part of the body that the handler holds, until the next call or the end of the request.</summary>
    public bool TryHoldBody(long bytes) => (_bodyCharge ??= new BufferCharge(Account)).TryAdmitRequest(bytes);

    public void ReleaseBody() => _bodyCharge?.Set(0);

    /// <summary>The whole request body, or null when it is longer than the limit. It can be asked for again.</summary>
    /// <exception cref="OverBudgetException">The member cannot buffer it now.</exception>
    public async ValueTask<byte[]?> ReadBodyAsync(long maxBytes)
    {
        if (!_isBodyRead)
        {
            _readBody = await ReceiveBodyAsync(maxBytes);
            _isBodyRead = true;
        }

        return _readBody?.Length <= maxBytes ? _readBody : null;
    }

    private async ValueTask<byte[]?> ReceiveBodyAsync(long maxBytes)
    {
        while (true)
        {
            ReadResult result = await RequestBody.ReadAsync(Aborted);
            if (result.Buffer.Length > maxBytes)
            {
                RequestBody.AdvanceTo(result.Buffer.End);
                await UnreadBody.DiscardAsync(RequestBody, TimeProvider.System);
                return null;
            }

            if (!TryHoldBody(result.Buffer.Length))
            {
                RequestBody.AdvanceTo(result.Buffer.End);
                throw new OverBudgetException();
            }

            if (result.IsCompleted)
            {
                byte[] body = result.Buffer.ToArray();
                RequestBody.AdvanceTo(result.Buffer.End);
                return body;
            }

            RequestBody.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }
    }

    public ValueTask RespondAsync(int status, string contentType, string body) =>
        RespondAsync(status, contentType, Encoding.UTF8.GetBytes(body));

    public async ValueTask RespondAsync(int status, string contentType, ReadOnlyMemory<byte> body)
    {
        _response.StatusCode = status;
        _response.Headers.ContentType = contentType;
        _response.Headers.ContentLength = body.Length;

        // The web server compares the method by case, and expects a body for "head".
        if (Method != HttpMethods.Head)
        {
            await _body.Writer.WriteAsync(body);
        }
    }

    /// <summary>Reports a failed handler: as an error if nothing was sent, or else by aborting, so that no client sees a success.</summary>
    internal ValueTask FailAsync(int status)
    {
        if (!HasStarted && !Aborted.IsCancellationRequested && _body.Writer is not { CanGetUnflushedBytes: true, UnflushedBytes: > 0 })
        {
            return ErrorAsync(status, ReasonPhrases.GetReasonPhrase(status));
        }

        // With a declared length the client can tell whether the response is complete.
        if (!HasStarted || _response.Headers.ContentLength is null)
        {
            Abort();
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>An error as Go's net/http writes it: the text and a line end, as plain text.</summary>
    public ValueTask ErrorAsync(int status, string text)
        => RespondAsync(status, "text/plain; charset=utf-8", text + "\n");
}
