using System.Globalization;
using System.Net;
using System.Net.Sockets;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>
/// A URL as etcd's flags take it: scheme, host and port, and nothing more (etcd: <c>types.NewURLs</c>). That of a Unix socket
/// has the socket's path for a host.
/// </summary>
internal sealed record EtcdUrl(string Scheme, string Host, int Port)
{
    public bool IsTls => Scheme is "https" or "unixs";

    /// <summary>Whether it leads to a Unix socket.</summary>
    public bool IsSocket => Scheme is "unix" or "unixs";

    /// <summary>A comma-separated list, at least one, each once and sorted by text as etcd keeps it.</summary>
    /// <exception cref="ConfigException">One of them is malformed.</exception>
    internal static IReadOnlyList<EtcdUrl> ParseList(string text, bool allowsSockets = true)
    {
        var urls = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(url => Parse(url, allowsSockets))
            .Distinct()
            .OrderBy(static url => url.ToString(), StringComparer.Ordinal)
            .ToArray();

        // An unset variable leaves no host, which must not come to mean all interfaces.
        return urls.FirstOrDefault(static url => url.Host.Length == 0) is { } hostless
            ? throw new ConfigException($"URL has no host: {hostless}; to listen on all interfaces, write 0.0.0.0")
            : urls.Length > 0 ? urls : throw new ConfigException("no valid URLs given");
    }

    /// <exception cref="ConfigException">The text is not a valid URL.</exception>
    public static EtcdUrl Parse(string text, bool allowsSockets = true)
    {
        text = text.Trim();
        var schemeEnd = text.IndexOf(':', StringComparison.Ordinal);
        var scheme = schemeEnd < 0 ? string.Empty : text[..schemeEnd].ToLowerInvariant();
        var hasSlashes = text.AsSpan(schemeEnd + 1).StartsWith("//");
        var rest = text[(schemeEnd + (hasSlashes ? 3 : 1))..];
        if (scheme is not ("http" or "https") || !hasSlashes)
        {
            return scheme is "unix" or "unixs"
                ? ParseSocket(scheme, rest, text, allowsSockets)
                : throw new ConfigException($"URL scheme must be http, https, unix, or unixs: {text}");
        }

        if (rest.Contains('/', StringComparison.Ordinal))
        {
            throw new ConfigException($"URL must not contain a path: {text}");
        }

        var colon = rest.LastIndexOf(':');
        if (colon < 0
            || !int.TryParse(rest[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port > IPEndPoint.MaxPort
            || (rest[..colon].Contains(':', StringComparison.Ordinal) && rest[0] != '['))
        {
            throw new ConfigException($"URL address does not have the form \"host:port\": {text}");
        }

        return new EtcdUrl(scheme, rest[..colon].Trim('[', ']'), port);
    }

    /// <summary>Where to listen: an address, or the path of a Unix socket.</summary>
    /// <exception cref="ConfigException">The host is a DNS name instead of an address, or the path is too long.</exception>
    internal EndPoint ToListenEndPoint()
    {
        if (!IsSocket)
        {
            return ToBindEndPoint();
        }

        try
        {
            return new UnixDomainSocketEndPoint(Path.GetFullPath(Host));
        }
        catch (ArgumentException wrong)
        {
            throw new ConfigException($"invalid socket path: {this}: {wrong.Message.ReplaceLineEndings(" ")}");
        }
    }

    /// <summary>The address to listen on.</summary>
    /// <exception cref="ConfigException">The host is a DNS name instead of an address.</exception>
    internal IPEndPoint ToBindEndPoint()
    {
        if (Host == "localhost")
        {
            return new IPEndPoint(IPAddress.Loopback, Port);
        }

        return Host.Length == 0
            ? new IPEndPoint(IPAddress.Any, Port)
            : IPAddress.TryParse(Host, out var address)
                ? new IPEndPoint(address, Port)
                : throw new ConfigException($"expected IP in URL for binding ({this})");
    }

    public override string ToString()
        => IsSocket ? $"{Scheme}://{Host}"
            : Host.Contains(':', StringComparison.Ordinal) ? $"{Scheme}://[{Host}]:{Port}"
            : $"{Scheme}://{Host}:{Port}";

    // etcd 3.4 wants "host:port" here too, which is the name of a socket in the working directory; later versions any path.
    private static EtcdUrl ParseSocket(string scheme, string path, string text, bool allowsSockets)
    {
        return !allowsSockets ? throw new ConfigException($"URL scheme must be http or https: {text}")
            : path.Length == 0 ? throw new ConfigException($"URL has no socket path: {text}")
            : new EtcdUrl(scheme, path, Port: 0);
    }
}
