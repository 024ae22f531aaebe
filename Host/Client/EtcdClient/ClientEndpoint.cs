using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>An endpoint's original text and its parsed address.</summary>
internal sealed record ClientEndpoint(string Text, EndPoint Address, string Authority, string Host, bool? IsSecure)
{
    private const int DefaultPort = 2379;
    private const int HostLengthMax = 254;

    /// <summary>The cluster that must respond here before a client that does not block uses it; null for any.</summary>
    public ulong? ClusterId { get; init; }

    /// <summary>Reads host:port, http(s)://host:port and unix(s)://path.</summary>
    public static ClientEndpoint Parse(string text)
    {
        text = WithoutLogin(text);
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        string kind = scheme < 0 ? "" : text[..scheme];
        string rest = scheme < 0 ? text : text[(scheme + 3)..];
        bool? isSecure = kind switch
        {
            "https" or "unixs" => true,
            "http" => false,
            _ => null,
        };
        if (kind is "unix" or "unixs" || text.StartsWith("unix:", StringComparison.Ordinal))
        {
            string path = kind.Length > 0 ? rest : text["unix:".Length..];
            return new ClientEndpoint(text, new UnixDomainSocketEndPoint(path), "localhost", "localhost", isSecure ?? false);
        }

        rest = rest.Split('/')[0];
        int colon = rest.LastIndexOf(':');
        bool hasPort = colon > rest.LastIndexOf(']')
            && int.TryParse(rest[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out _);
        string host = (hasPort ? rest[..colon] : rest).Trim('[', ']');
        int port = hasPort ? int.Parse(rest[(colon + 1)..], CultureInfo.InvariantCulture) : DefaultPort;
        port = port is >= 0 and <= ushort.MaxValue ? port : 0;
        host = host.Length == 0 ? "localhost" : host;
        EndPoint address = AddressOf(host) is { } ip ? new IPEndPoint(ip, port) : new DnsEndPoint(host, port);
        return new ClientEndpoint(text, address, rest, host, isSecure);
    }

    /// <summary>etcd's client ignores a user and a password in a URL. Without them, no message can show them.</summary>
    public static string WithoutLogin(string text)
    {
        int start = text.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + 3 : 0;
        int end = text.Split(':')[0] is "unix" or "unixs" ? -1 : text.LastIndexOf('@');
        return end < start ? text : text[..start] + text[(end + 1)..];
    }

    /// <returns>Null if no socket can have that path, or no host that name.</returns>
    public static ClientEndpoint? TryParse(string text)
    {
        try
        {
            return Parse(text) is { Host.Length: <= HostLengthMax } endpoint ? endpoint : null;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    // Parses the common form directly, which avoids JIT-compiling the runtime's parser.
    private static IPAddress? AddressOf(string host)
    {
        string[] parts = host.Split('.');
        var bytes = new byte[4];
        for (int i = 0; i < parts.Length && parts.Length == 4; i++)
        {
            if (parts[i].Length is 0 or > 3 || !byte.TryParse(parts[i], NumberStyles.None, CultureInfo.InvariantCulture, out bytes[i]))
            {
                return null;
            }
        }

        return parts.Length == 4 ? new IPAddress(bytes)
            : host.Contains(':', StringComparison.Ordinal) && IPAddress.TryParse(host, out var ip) ? ip
            : null;
    }
}
