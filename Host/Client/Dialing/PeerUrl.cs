using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Client.Dialing;

/// <summary>One of a member's peer URLs, taken apart: <c>http</c> and <c>https</c> with host and port, <c>unix</c> and <c>unixs</c> with the path of a socket.</summary>
internal readonly record struct PeerUrl(bool IsTls, string Host, int Port, string? SocketPath)
{
    /// <returns>Null for a text that is no peer URL.</returns>
    public static PeerUrl? Parse(string text)
    {
        foreach (var (scheme, isTls) in new[] { ("unix://", false), ("unixs://", true) })
        {
            if (text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) && text.Length > scheme.Length)
            {
                return new PeerUrl(isTls, "localhost", 0, text[scheme.Length..]);
            }
        }

        return Uri.TryCreate(text, UriKind.Absolute, out var url)
            && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps)
            && url.Host.Length > 0
                ? new PeerUrl(url.Scheme == Uri.UriSchemeHttps, url.IdnHost.Trim('[', ']'), url.Port, SocketPath: null)
                : null;
    }

    public override string ToString()
    {
        var (clear, path) = SocketPath is null
            ? (Uri.UriSchemeHttp, $"{(Host.Contains(':') ? $"[{Host}]" : Host)}:{Port}")
            : ("unix", SocketPath);
        return $"{clear}{(IsTls ? "s" : string.Empty)}://{path}";
    }

    /// <summary>Resolves the URL to all of its addresses.</summary>
    /// <exception cref="SocketException">The host is unknown.</exception>
    public IEnumerable<EndPoint> Resolve()
    {
        if (SocketPath is { } path)
        {
            return [new UnixDomainSocketEndPoint(path)];
        }

        var port = Port;
        return IPAddress.TryParse(Host, out var address)
            ? [new IPEndPoint(address, port)]
            : Dns.GetHostAddresses(Host).Select(found => new IPEndPoint(found, port));
    }
}
