using ActorEtcd.Host.Member.Routes;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Paths of plain HTTP, matched as Go's ServeMux does: exactly, or, when the pattern ends in a slash, every path below
/// it, the longest pattern first. Filled at start.
/// </summary>
/// <param name="guard">The access control; null in a process that only forwards requests.</param>
internal sealed class HttpRouter(IHttpGuard? guard = null)
{
    private const string NotFound = "404 page not found";

    private readonly Dictionary<string, HttpHandler> _exact = [];
    private readonly List<(string Prefix, HttpHandler Handler)> _below = [];

    /// <summary>Called with the error for a path that has no route, and for a failure of the v2 API.</summary>
    public Action<HttpCall, string>? OnRefused { get; init; }

    /// <summary>The patterns of the registered routes.</summary>
    internal IEnumerable<string> Paths => _exact.Keys;

    public HttpRouter Map(Route route, HttpHandler handler)
    {
        // The dashboard's handlers ask the cluster about a viewer.
        if (guard is null && route.Requires is not (Requirement.Nothing or Requirement.Delegated or Requirement.Viewer))
        {
            throw new InvalidOperationException($"{route.Path} requires {route.Requires}, which this router cannot check");
        }

        string pattern = route.Path;
        handler = guard?.Wrap(route, handler) ?? handler;
        _exact.Add(pattern, handler);
        if (pattern.EndsWith('/'))
        {
            _below.Add((pattern, handler));
            _below.Sort((a, b) => b.Prefix.Length - a.Prefix.Length);
        }

        return this;
    }

    /// <summary>Maps a GET-only path. Other methods get 405, as in etcd.</summary>
    public HttpRouter MapGet(Route route, HttpHandler handler) => Map(route, call =>
    {
        if (HttpMethods.IsGet(call.Method))
        {
            return handler(call);
        }

        call.ResponseHeaders.Allow = HttpMethods.Get;
        return call.ErrorAsync(StatusCodes.Status405MethodNotAllowed, "Method Not Allowed");
    });

    /// <summary>A router with just one of the registered routes.</summary>
    public HttpRouter Only(Route route) => new HttpRouter().Map(route, _exact[route.Path]);

    internal ValueTask RouteAsync(HttpCall call)
    {
        if (GoUrl.FaultOf(call.RawPath) is not null)
        {
            // Close the connection, as Go's server does after a malformed request.
            call.ResponseHeaders.Connection = "close";
            return call.RespondAsync(StatusCodes.Status400BadRequest, "text/plain; charset=utf-8", "400 Bad Request");
        }

        string path = call.GoPath;
        if (path.Contains("//", StringComparison.Ordinal) || path.Contains("/.", StringComparison.Ordinal))
        {
            string clean = GoUrl.CleanPath(path);
            if (clean != path)
            {
                return RedirectAsync(call, clean);
            }
        }

        HttpHandler? handler = Find(call.Path);
        if (handler is null && _exact.ContainsKey(call.Path + "/"))
        {
            return RedirectAsync(call, path + "/");
        }

        // Handlers read either form of the path, and Kestrel resolves backslashes and dots in an absolute target.
        if (handler is null || !ReferenceEquals(handler, Find(path)))
        {
            OnRefused?.Invoke(call, NotFound);
            return call.ErrorAsync(StatusCodes.Status404NotFound, NotFound);
        }

        return call.Path.StartsWith("/v2/", StringComparison.Ordinal) ? ServeV2Async(handler, call) : handler(call);
    }

    // The other statuses are answers, such as a missing key or a failed comparison.
    private async ValueTask ServeV2Async(HttpHandler handler, HttpCall call)
    {
        await handler(call);
        if (call.Status is StatusCodes.Status400BadRequest or StatusCodes.Status401Unauthorized
            or >= StatusCodes.Status500InternalServerError)
        {
            OnRefused?.Invoke(call, $"HTTP status {call.Status}");
        }
    }

    private static ValueTask RedirectAsync(HttpCall call, string path)
    {
        string query = call.RawQuery.Length > 0 ? "?" + GoUrl.EscapeQuery(call.RawQuery) : string.Empty;
        string location = GoUrl.EscapePath(path) + query;
        call.ResponseHeaders.Location = location;
        if (!HttpMethods.IsGet(call.Method) && !HttpMethods.IsHead(call.Method))
        {
            call.SetStatus(StatusCodes.Status301MovedPermanently);
            return ValueTask.CompletedTask;
        }

        string link = location.Replace("&", "&amp;", StringComparison.Ordinal);
        return call.RespondAsync(
            StatusCodes.Status301MovedPermanently, "text/html; charset=utf-8", $"<a href=\"{link}\">Moved Permanently</a>.\n\n");
    }

    private HttpHandler? Find(string path)
    {
        if (_exact.TryGetValue(path, out HttpHandler? handler))
        {
            return handler;
        }

        foreach ((string prefix, HttpHandler below) in _below)
        {
            if (path.StartsWith(prefix, StringComparison.Ordinal))
            {
                return below;
            }
        }

        return null;
    }
}
