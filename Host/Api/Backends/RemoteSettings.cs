using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>The validated endpoints and options of a client.</summary>
internal sealed record RemoteSettings(ClusterClientOptions Client, TimeSpan RequestTimeout)
{
    public bool SyncsEndpoints { get; private init; }

    /// <param name="nameOf">What the user calls a property of <see cref="EtcdOptions"/>, such as Remote.User.</param>
    /// <exception cref="ConfigException">A value is invalid; the message names it.</exception>
    public static RemoteSettings Of(string endpoints, EtcdRemoteOptions remote, Func<string, string> nameOf)
    {
        // A line end is left over from a file.
        var password = remote.Password?.TrimEnd('\r', '\n');
        if (string.IsNullOrEmpty(remote.User) != string.IsNullOrEmpty(password))
        {
            throw new ConfigException($"set both {nameOf("Remote.User")} and {nameOf("Remote.Password")}, or neither");
        }

        var parsed = endpoints.Split(',', StringSplitOptions.TrimEntries).Select(EndpointOf).ToArray();
        var client = new ClusterClientOptions
        {
            Endpoints = parsed,
            Tls = TlsOf(remote, parsed, nameOf),
            User = string.IsNullOrEmpty(remote.User) ? null : remote.User,
            Password = password ?? string.Empty,
            DialTimeout = TimeoutOf(remote.ConnectTimeout ?? TimeSpan.FromSeconds(2), "Remote.ConnectTimeout"),
        };
        return new(client, TimeoutOf(remote.RequestTimeout ?? TimeSpan.FromSeconds(15), "Remote.RequestTimeout"))
        {
            SyncsEndpoints = remote.SyncEndpoints ?? false,
        };

        // The text is not repeated, because any part of a malformed connection string may belong to a password.
        ClientEndpoint EndpointOf(string text, int index) => TryParse(text) ?? throw new ConfigException(HasLogin(text)
            ? $"{nameOf("Endpoints")} contains credentials; set {nameOf("Remote.User")} and "
                + $"{nameOf("Remote.Password")} instead"
            : $"{nameOf("Endpoints")}: entry {index + 1} of the comma-separated list is not of the form "
                + "http://host:port, https://host:port or unix://path");

        // Timers and gRPC's timeout header have limits.
        TimeSpan TimeoutOf(TimeSpan timeout, string property) => timeout is { TotalMilliseconds: >= 1, TotalDays: <= 1 }
            ? timeout
            : throw new ConfigException($"{nameOf(property)} is invalid, expected above zero and at most one day");
    }

    /// <summary>The configured endpoints, followed by those of the members' client URLs that are safe to use.</summary>
    /// <param name="known">The endpoints so far.</param>
    /// <param name="clusterId">
    /// The members' cluster; a gRPC proxy names none. Configured endpoints may lead to another, as after a restore.
    /// </param>
    public ClientEndpoint[] EndpointsWith(
        IEnumerable<string> advertised, IEnumerable<ClientEndpoint> known, ulong? clusterId = null)
    {
        var needsTls = Client.Tls is not null || Client.Endpoints.Any(static endpoint => endpoint.IsSecure == true);
        ClientEndpoint[] urls = [.. advertised.Order(StringComparer.Ordinal).Select(TryParse).OfType<ClientEndpoint>()];

        // Members advertise localhost by default. From another machine or through a forwarded port, that may be
        // another cluster.
        var isLocalCluster = Client.Endpoints.All(IsLocal) && LocalPorts(known).Intersect(LocalPorts(urls)).Any();
        var learned = urls
            .Where(endpoint => (endpoint.IsSecure == true || !needsTls) && (isLocalCluster || !IsLocal(endpoint)))
            .Select(endpoint => endpoint with { ClusterId = clusterId is 0 ? null : clusterId });
        return [.. Client.Endpoints.UnionBy(learned, static endpoint => endpoint.Address)];
    }

    private static IEnumerable<object> LocalPorts(IEnumerable<ClientEndpoint> endpoints)
        => endpoints.Where(IsLocal).Select(static object (endpoint) => endpoint.Address switch
        {
            IPEndPoint numeric => numeric.Port,
            DnsEndPoint named => named.Port,
            var socket => socket,
        });

    private static bool IsLocal(ClientEndpoint endpoint) => endpoint.Address is IPEndPoint { Address: var address }
        ? IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
        : endpoint.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    private static bool HasLogin(string text)
        => text.Contains('@', StringComparison.Ordinal) && !text.StartsWith("unix", StringComparison.Ordinal);

    // The parser is as lenient as etcdctl, and would turn a typing error into an endless wait.
    private static ClientEndpoint? TryParse(string text)
        => !HasLogin(text) && ClientEndpoint.TryParse(text) is { } endpoint && IsWellFormed(endpoint) ? endpoint : null;

    private static bool IsWellFormed(ClientEndpoint endpoint)
    {
        if (endpoint.Address is not (IPEndPoint or DnsEndPoint))
        {
            return true;
        }

        var scheme = endpoint.IsSecure switch { true => "https://", false => "http://", null => string.Empty };
        return endpoint.Address is IPEndPoint { Port: > 0 } or DnsEndPoint { Port: > 0 }
            && endpoint.Authority is [not ':', ..]
            && endpoint.Text.TrimEnd('/') == scheme + endpoint.Authority
            && Uri.CheckHostName(endpoint.Host) != UriHostNameType.Unknown;
    }

    private static ClientTls? TlsOf(EtcdRemoteOptions remote, ClientEndpoint[] endpoints, Func<string, string> nameOf)
    {
        var authorities = FileOf(remote.CaFile, "Remote.CaFile");
        var (certificate, key) = (FileOf(remote.CertFile, "Remote.CertFile"), FileOf(remote.KeyFile, "Remote.KeyFile"));
        if (authorities.Length + certificate.Length + key.Length == 0)
        {
            return null;
        }

        if (Array.Find(endpoints, static endpoint => endpoint.IsSecure == false) is { } clear)
        {
            throw new ConfigException(
                $"{nameOf("Endpoints")}: \"{clear.Text}\" is not encrypted, but {nameOf("Remote")} has TLS files; "
                + "use https");
        }

        var pair = $"{nameOf("Remote.CertFile")} and {nameOf("Remote.KeyFile")}";
        if ((certificate.Length == 0) != (key.Length == 0))
        {
            throw new ConfigException($"set both {pair}, or neither");
        }

        try
        {
            return ClientTls.Load(
                certificate, key, authorities, serverName: "", skipsVerification: false, isDefault: true);
        }
        catch (CtlException invalid)
        {
            throw new ConfigException($"one of {nameOf("Remote.CaFile")}, {pair} is invalid: {invalid.Message}");
        }

        string FileOf(string? path, string property) => string.IsNullOrEmpty(path) || File.Exists(path)
            ? path ?? string.Empty
            : throw new ConfigException($"{nameOf(property)}: the file {path} does not exist");
    }
}
