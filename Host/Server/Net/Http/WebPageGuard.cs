using System.Net;
using ActorEtcd.Host.Server.Config;
using Microsoft.AspNetCore.Http;
using static ActorEtcd.Host.Member.Routes.Browsers;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Keeps a web page from using a listener that its visitor can reach. A page can address the listener under its real
/// name, which shows in the origin, or under a name of its own that resolves to it (DNS rebinding), which shows in the
/// host. gRPC needs no check, because its content type takes a preflight that no listener grants.
/// </summary>
internal sealed class WebPageGuard(HttpAccess access)
{
    private readonly bool _admitsAllOrigins = access.Origins.Contains(HttpAccess.Any);
    private readonly Uri[] _origins = [.. access.Origins.Select(OriginOf).OfType<Uri>()];

    /// <summary>Whether the header tells of a browser. A proxy has judged it, and must not pass it on.</summary>
    public static bool IsAboutBrowser(string header, string value)
        => Has(["Origin", "Accept-Language"], header)
            || (Has(["User-Agent"], header) && value.Contains(Engine, StringComparison.Ordinal))
            || header.StartsWith("Sec-Fetch-", StringComparison.OrdinalIgnoreCase);

    /// <summary>The response to a request that must not be served; null for any other.</summary>
    public (int Status, string Text)? RefusalOf(IHeaderDictionary request, bool isTls)
    {
        // A page of a listed origin may use any name, since it gains nothing by rebinding one.
        bool isListed = AllowedOrigin(request) is not null;
        string host = HostOf(request.Host.ToString());
        if (!isTls && access.Hosts.Count > 0 && !access.Hosts.Contains(HttpAccess.Any) && !Has(access.Hosts, host))
        {
            return (StatusCodes.Status421MisdirectedRequest, $"the host {host} is not allowed by --host-whitelist");
        }

        if (!isListed && IsOfForeignPage(request))
        {
            return (StatusCodes.Status403Forbidden, "pages of other origins are refused, unless --cors lists them");
        }

        // With TLS, the browser has verified the name, also where a proxy ends it. No page can set Sec-Fetch-Site.
        bool isVerified = isTls || (request.ContainsKey(FetchSite) && request["X-Forwarded-Proto"] == "https");
        return !isListed && !isVerified && access.Hosts.Count == 0 && IsOfBrowser(request) && !IsOwnName(host)
            ? (StatusCodes.Status421MisdirectedRequest,
                $"browsers are refused at the unknown host name {host}: use an IP address, or list the URL in --cors")
            : null;
    }

    /// <summary>The value of <c>Access-Control-Allow-Origin</c> for a request; null if it gets none.</summary>
    public string? AllowedOrigin(IHeaderDictionary request)
    {
        if (_admitsAllOrigins)
        {
            return HttpAccess.Any;
        }

        // The flag needs a port, which a browser omits if it is the default.
        string origin = request.Origin.ToString();
        return OriginOf(origin) is { } page && _origins.Contains(page) ? origin : null;
    }

    private static Uri? OriginOf(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? origin) ? origin : null;

    private static bool Has(IEnumerable<string> names, string name)
        => names.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static string HostOf(string authority)
    {
        int colon = authority.LastIndexOf(':');
        bool hasPort = colon >= 0 && authority.IndexOf(']', colon) < 0;
        return (hasPort ? authority[..colon] : authority).Trim('[', ']');
    }

    // The browser's own verdict comes first, because a proxy may have replaced the host. Links may lead here.
    private static bool IsOfForeignPage(IHeaderDictionary request)
        => (request[FetchSite].ToString(), request.Origin.ToString()) switch
        {
            ("same-origin", _) or ("" or "none", "") => false,
            (_, "") => request[FetchMode] != "navigate",
            ("", var origin) => OriginOf(origin) is not { } page || page != OriginOf($"{page.Scheme}://{request.Host}"),
            _ => true,
        };

    private static bool IsOfBrowser(IHeaderDictionary request)
        => HaveSent(name => request.TryGetValue(name, out var value) ? value.ToString() : null);

    private bool IsOwnName(string host)
        => IPAddress.TryParse(host, out _)
            || $".{host}".EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            || Has([Environment.MachineName, .. access.OwnNames, .. _origins.Select(static one => one.IdnHost)], host);
}
