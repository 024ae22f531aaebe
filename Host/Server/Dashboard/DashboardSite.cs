using System.Collections.Concurrent;
using System.Globalization;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Serves everything under <c>/dashboard/</c>: static files, the JSON gateway (<c>v3/</c>), its few methods that act on one
/// member (<c>member/ID/v3/</c>), and dashboard-specific endpoints (<c>api/</c>). Created on the first request.
/// </summary>
internal sealed class DashboardSite : IAsyncDisposable
{
    public const string Prefix = "/dashboard/";

    /// <summary>
    /// CSRF protection: a cross-origin script needs a CORS preflight to send this header, and the preflight does not allow it.
    /// </summary>
    private const string CsrfHeader = "Dashboard-Request";

    public const string SameOriginRequired = $"this path accepts only same-origin requests with the {CsrfHeader} header";

    private const string GatewayPrefix = "v3/";
    private const string MemberPrefix = "member/";
    private const string TicketPrefix = "api/snapshot/";
    private const string SignInPath = GatewayPrefix + "auth/authenticate";
    private const string WatchPath = GatewayPrefix + "watch";

    /// <summary>The maximum number of watches and API calls across all viewers. Other calls are limited only by the client budgets.</summary>
    private const int OpenMax = 256;

    private const string ContentPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
        + "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    private static readonly TimeSpan UserCheckTimeout = TimeSpan.FromSeconds(5);

    /// <summary>What the pages call at a particular member. That member sees the dashboard's address, so nothing else is forwarded.</summary>
    private static readonly string[] MemberPaths = [GatewayPrefix + "maintenance/defragment", GatewayPrefix + "maintenance/transfer-leadership"];

    private readonly DashboardFiles _files = new();
    private readonly ILogger _logger;
    private readonly ClusterCalls _calls;
    private readonly MemberConnections _links;
    private readonly MetricSampler _sampler;
    private readonly SnapshotDownload _snapshots;
    private readonly ClusterUser? _user;
    private readonly Dictionary<Route, HttpHandler> _api;
    private readonly ConcurrentDictionary<GrpcMethodTable, JsonGateway> _gateways = new();
    private readonly Func<GrpcMethodTable, JsonGateway> _gatewayOf;
    private int _open;

    public DashboardSite(DashboardOptions options, GrpcOptions grpc, ILoggerFactory loggers)
    {
        _logger = loggers.CreateLogger("ActorEtcd.Dashboard");
        var calls = _calls = new ClusterCalls(grpc, _logger);
        _links = new MemberConnections(options);
        _sampler = new MetricSampler(_links, TimeProvider.System);
        _snapshots = new SnapshotDownload(_links, calls, TimeProvider.System);
        _user = options.User is var (name, password) ? new ClusterUser(name, password, _links, calls, TimeProvider.System) : null;
        _gatewayOf = methods => new JsonGateway(methods, grpc, "3.6.0", loggers)
        {
            UserAgent = CallOutcomes.OwnAgent,
            IsProbe = true,
        };
        var leader = new LeaderTracker(options.Local?.LeaderSince, TimeProvider.System);
        _api = new()
        {
            [HttpRoutes.DashboardCluster] = new ClusterOverview(_links, calls, leader, _sampler).ServeAsync,
            [HttpRoutes.DashboardTree] = new KeyBrowser(_links, calls).ServeAsync,
            [HttpRoutes.DashboardLeases] = new LeaseList(_links, calls).ServeAsync,
            [HttpRoutes.DashboardUsage] = new ClusterUsage(_links, calls).ServeAsync,
            [HttpRoutes.DashboardCharts] = _sampler.ServeAsync,
            [HttpRoutes.DashboardSnapshot] = _snapshots.IssueAsync,
            [HttpRoutes.DashboardYaml] = YamlText.ServeAsync,
        };
    }

    /// <param name="site">Called for each request, so that it can create the site for the first.</param>
    public static HttpRouter Map(HttpRouter router, Func<DashboardSite> site)
    {
        foreach (var route in HttpRoutes.Dashboard)
        {
            router.Map(route, http => site().ServeAsync(http, route));
        }

        return router;
    }

    private async ValueTask ServeAsync(HttpCall http, Route route)
    {
        var path = http.Path[Prefix.Length..];
        SetHeaders(http.ResponseHeaders);
        if (route == HttpRoutes.DashboardFiles)
        {
            await _files.ServeAsync(http, path);
            return;
        }

        http.ResponseHeaders.CacheControl = "no-store";
        if (route == HttpRoutes.DashboardDownload)
        {
            await ReportingAsync(http, _snapshots.SendAsync(http, path[TicketPrefix.Length..]));
        }
        else if (path == WatchPath && WebSocketHandshake.IsRequested(http) && IsOwnOrigin(http.RequestHeaders))
        {
            // Browsers allow six connections to a host for all tabs together, but count no WebSocket among them.
            // Any other application on this host may have set a cookie, which would replace the viewer's token.
            http.RequestHeaders.Remove(HeaderNames.Cookie);
            await WebSocketBridge.ServeAsync(http, call => ReportingAsync(call, CallAsync(call, route, path)), _logger);
        }
        else
        {
            await (IsSameOrigin(http)
                ? ReportingAsync(http, CallAsync(http, route, path))
                : JsonReply.ErrorAsync(http, new GrpcStatus(StatusCode.PermissionDenied, SameOriginRequired)));
        }
    }

    private static async ValueTask ReportingAsync(HttpCall http, ValueTask serving)
    {
        try
        {
            await serving;
        }
        catch (GrpcStatusException rejection)
        {
            await JsonReply.ErrorAsync(http, rejection.Status);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _sampler.DisposeAsync();
        await _links.DisposeAsync();
    }

    /// <summary>Whether the request comes from the dashboard's own page.</summary>
    public static bool IsSameOrigin(HttpCall http)
    {
        var headers = http.RequestHeaders;
        return headers.ContainsKey(CsrfHeader) && (headers.Origin.ToString().Length == 0 || IsOwnOrigin(headers));
    }

    // A WebSocket cannot carry the CSRF header, but a browser always names its origin.
    private static bool IsOwnOrigin(IHeaderDictionary headers) => headers["Sec-Fetch-Site"] == "same-origin"
        || (Uri.TryCreate(headers.Origin, UriKind.Absolute, out var from) && from.Authority == headers.Host);

    private static void SetHeaders(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = ContentPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers.XFrameOptions = "DENY";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-cache";
    }

    private async ValueTask CallAsync(HttpCall http, Route route, string path)
    {
        var actingAs = path != SignInPath && DashboardCaller.Of(http).Token.Length == 0 ? _user : null;
        if (actingAs is not null)
        {
            http.RequestHeaders.Authorization = await actingAs.TokenAsync();
        }

        if (route.Requires != Requirement.Viewer && !path.EndsWith("/watch", StringComparison.Ordinal) && !path.EndsWith("/keepalive", StringComparison.Ordinal))
        {
            await DispatchAsync(http, route, path);
            return;
        }

        // Only users take slots, or anonymous clients could hold them all.
        await RequireUserAsync(http, actingAs);
        try
        {
            await (Interlocked.Increment(ref _open) <= OpenMax
                ? DispatchAsync(http, route, path)
                : throw new GrpcStatusException(StatusCode.ResourceExhausted, "too many dashboards are open; close one and try again"));
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    private async ValueTask DispatchAsync(HttpCall http, Route route, string path)
    {
        if (_api.TryGetValue(route, out var handler))
        {
            await (HttpMethods.IsPost(http.Method) ? handler(http) : http.ErrorAsync(StatusCodes.Status405MethodNotAllowed, "Method Not Allowed"));
            return;
        }

        var methods = _links.Any;
        if (path.StartsWith(MemberPrefix, StringComparison.Ordinal))
        {
            path = path[MemberPrefix.Length..];
            var slash = path.IndexOf('/', StringComparison.Ordinal);
            methods = slash > 0 && MemberPaths.Contains(path[(slash + 1)..]) && ulong.TryParse(path[..slash], NumberStyles.None, CultureInfo.InvariantCulture, out var member)
                ? _links.Of(member) ?? throw new GrpcStatusException(StatusCode.NotFound, "no known endpoint for this member; open the Cluster page first")
                : throw new GrpcStatusException(StatusCode.NotFound, $"member/ID/ serves only {string.Join(" and ", MemberPaths)}");
            path = path[(slash + 1)..];
        }
        else
        {
            // Without a leader, a call would hold one of the browser's connections until its timeout, and a watch
            // would stay silent.
            http.RequestHeaders["Grpc-Metadata-hasleader"] = "true";
        }

        if (!path.StartsWith(GatewayPrefix, StringComparison.Ordinal))
        {
            throw new GrpcStatusException(StatusCode.NotFound, "path not found");
        }

        await GatewayOf(methods).ServeAsync(http, path[GatewayPrefix.Length..]);
    }

    private async ValueTask RequireUserAsync(HttpCall http, ClusterUser? actingAs)
    {
        try
        {
            await CheckUserAsync(DashboardCaller.Of(http), http.Aborted);
        }
        catch (GrpcStatusException refusal) when (actingAs is not null && refusal.Status.Code == StatusCode.Unauthenticated)
        {
            http.RequestHeaders.Authorization = await actingAs.TokenAsync(refused: DashboardCaller.Of(http).Token);
            await CheckUserAsync(DashboardCaller.Of(http), http.Aborted);
        }
    }

    // Neither call needs a quorum or stops at an alarm. Old versions of etcd give anybody their status, so an unknown server gets a read.
    // ActorEtcd's status checks every token, and unlike a read it adds no refusal to the audit log for a user with few permissions.
    private async ValueTask CheckUserAsync(DashboardCaller caller, CancellationToken cancellation)
    {
        // The status may be open to callers without a token.
        var isAnonymous = caller.Token.Length == 0;
        var noGuest = isAnonymous ? caller with { Token = ForwarderCertificate.NoCredentials } : caller;
        try
        {
            if (_links.Local is not null || !await TryReadAsync(caller, cancellation))
            {
                await _calls.CallAsync<StatusResponse>(
                    _links.Any, "maintenance/status", new StatusRequest(), noGuest, UserCheckTimeout, cancellation);
            }
        }
        catch (GrpcStatusException refusal)
            when (isAnonymous && refusal.Status.Message == EtcdErrors.InvalidAuthToken.Message)
        {
            throw new GrpcStatusException(StatusCode.Unauthenticated, EtcdErrors.UserEmpty.Message);
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Message == EtcdErrors.UserEmpty.Message || refusal.Status.Message == EtcdErrors.AuthOldRevision.Message)
        {
            // A revoked JWT gets the same error as one that is merely older than the users, so both must sign in again.
            throw new GrpcStatusException(StatusCode.Unauthenticated, refusal.Status.Message);
        }
    }

    /// <returns>False at a standby that serves no reads yet, and so is ActorEtcd.</returns>
    private async Task<bool> TryReadAsync(DashboardCaller caller, CancellationToken cancellation)
    {
        try
        {
            var request = new RangeRequest { Key = ByteString.CopyFrom(0), Serializable = true, CountOnly = true };
            await _calls.CallAsync<RangeResponse>(_links.Any, "kv/range", request, caller, UserCheckTimeout, cancellation);
            return true;
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Message == EtcdErrors.PermissionDenied.Message)
        {
            // A read checks the permission only for a token that is valid and as new as the users. etcd has no call that succeeds for just those.
            return true;
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Message == EtcdErrors.StandbyLoading.Message)
        {
            return false;
        }
    }

    // Clearing the whole cache keeps the gateways of removed members from accumulating.
    private JsonGateway GatewayOf(GrpcMethodTable methods)
    {
        if (_gateways.Count > OpenMax)
        {
            _gateways.Clear();
        }

        return _gateways.GetOrAdd(methods, _gatewayOf);
    }
}
