using System.Security.Cryptography;
using System.Text;
using ActorEtcd.Host.Server.Net.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>Performs the WebSocket opening handshake (RFC 6455) and derives the headers of the bridged call.</summary>
internal static class WebSocketHandshake
{
    private const string Protocol = "websocket";
    private const string Version = "13";
    private const string Bearer = "Bearer";
    private const string TokenCookie = "token";
    private const int KeyBytes = 16;

    // The fixed GUID that is appended to the client's key to compute Sec-WebSocket-Accept (RFC 6455, 1.3).
    private const string KeySuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    public static bool IsRequested(HttpCall call)
        => Has(call.RequestHeaders.Upgrade, Protocol) && Has(call.RequestHeaders.Connection, "upgrade");

    /// <summary>Returns the reason to reject the handshake, or null if it is valid.</summary>
    public static string? Validate(HttpCall call)
    {
        if (!HttpMethods.IsGet(call.Method) || call.Upgrade is not { IsUpgradableRequest: true })
        {
            return "Bad Request: a WebSocket handshake requires GET over HTTP/1.1";
        }

        if (call.RequestHeaders.SecWebSocketVersion != Version)
        {
            return "Bad Request: Sec-WebSocket-Version must be 13";
        }

        var key = new byte[KeyBytes];
        return Convert.TryFromBase64String(call.RequestHeaders.SecWebSocketKey.ToString(), key, out var length) && length == KeyBytes
            ? null
            : "Bad Request: Sec-WebSocket-Key must be 16 bytes in base64";
    }

    /// <summary>Upgrades the connection and returns its raw stream.</summary>
    public static async ValueTask<Stream> AcceptAsync(HttpCall call)
    {
        call.ResponseHeaders.Upgrade = Protocol;
        call.ResponseHeaders.SecWebSocketAccept = AcceptOf(call.RequestHeaders.SecWebSocketKey.ToString());
        if (call.RequestHeaders.SecWebSocketProtocol.ToString().StartsWith(Bearer, StringComparison.Ordinal))
        {
            call.ResponseHeaders.SecWebSocketProtocol = Bearer;
        }

        return await call.Upgrade!.UpgradeAsync();
    }

    /// <summary>
    /// Builds the headers of the bridged call. Browsers cannot set <c>Authorization</c> on a WebSocket, so the token arrives in a
    /// cookie or as the subprotocol <c>Bearer, token</c>.
    /// </summary>
    public static IHeaderDictionary HeadersFor(IHeaderDictionary handshake)
    {
        var headers = new HeaderDictionary();
        IHeaderDictionary known = headers;
        known.Origin = handshake.Origin;
        known.Referer = handshake.Referer;
        if (TokenOf(handshake) is { } token)
        {
            known.Authorization = $"{Bearer} {token}";
        }

        return headers;
    }

    private static string? TokenOf(IHeaderDictionary handshake)
    {
        // A browser adds the cookie to any page's WebSocket, and cookies do not distinguish ports.
        bool isOwnHost = handshake.Origin.Count == 0
            || (Uri.TryCreate(handshake.Origin, UriKind.Absolute, out var origin)
                && string.Equals(origin.Host, new HostString(handshake.Host.ToString()).Host, StringComparison.OrdinalIgnoreCase));
        if (isOwnHost
            && CookieHeaderValue.TryParseList(handshake.Cookie, out var cookies)
            && cookies.FirstOrDefault(static cookie => cookie.Name == TokenCookie) is { } cookie)
        {
            return cookie.Value.ToString();
        }

        string[] protocols = handshake.SecWebSocketProtocol.ToString().Split(',', count: 2, StringSplitOptions.TrimEntries);
        return protocols is [Bearer, { Length: > 0 } token] ? token : null;
    }

    private static bool Has(StringValues header, string word)
        => header.ToString().Split(',', StringSplitOptions.TrimEntries).Contains(word, StringComparer.OrdinalIgnoreCase);

#pragma warning disable CA5350 // RFC 6455 requires SHA-1; it is not used for security here.
    private static string AcceptOf(string key) => Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + KeySuffix)));
#pragma warning restore CA5350
}
