namespace ActorEtcd.Host.Member.Routes;

/// <summary>Tells a browser's request from those of other clients, whatever its page does.</summary>
internal static class Browsers
{
    public const string FetchSite = "Sec-Fetch-Site";
    public const string FetchMode = "Sec-Fetch-Mode";
    public const string Engine = "Gecko";

    /// <summary>
    /// A plain-text GET to a page's own host has neither an origin nor Sec-Fetch-Site, but every browser names Gecko.
    /// Libraries for WebSockets send an origin too, and a page cannot change the user agent of that handshake.
    /// </summary>
    /// <param name="header">The value of a request's header; null if it lacks that one.</param>
    public static bool HaveSent(Func<string, string?> header)
        => header(FetchSite) is not null
            || header("User-Agent")?.Contains(Engine, StringComparison.Ordinal) == true
            || (header("Sec-WebSocket-Key") is null && (header("Origin") is not null || IsDisguised(header)));

    // Firefox lets a page choose the user agent, but not remove Accept-Language. Node.js sends that with
    // Sec-Fetch-Mode, and Deno with an offer of Brotli. No page can add those, and a browser sends them only together
    // with Sec-Fetch-Site.
    private static bool IsDisguised(Func<string, string?> header)
        => header("Accept-Language") is not null
            && header(FetchMode) is null
            && header("Accept-Encoding")?.Contains("br", StringComparison.Ordinal) != true;
}
