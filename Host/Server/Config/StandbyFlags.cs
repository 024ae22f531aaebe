using System.Net.Sockets;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Reads the flags of following another cluster.</summary>
internal static class StandbyFlags
{
    /// <summary>Timers take no more than 49 days.</summary>
    private static readonly TimeSpan CheckIntervalMax = TimeSpan.FromDays(30);

    /// <summary>Null without <c>--standby-of</c>. The other flags then only warn, so that removing that one is enough after a promotion.</summary>
    /// <exception cref="ConfigException">The flags are inconsistent, or a file cannot be read.</exception>
    public static StandbySettings? Read(FlagValues flags)
    {
        if (flags.List("standby-of") is not [_, ..] endpoints)
        {
            return null;
        }

        var (user, passwordFile) = (flags.TextOrNull("standby-user"), flags.TextOrNull("standby-password-file"));
        if ((user is null) != (passwordFile is null))
        {
            throw new ConfigException("--standby-user and --standby-password-file must be given together");
        }

        ClientEndpoint[] sources = [.. endpoints.Select(EndpointOf)];
        RefuseClearText(flags, sources);
        var interval = flags.Duration("standby-check-interval");
        return new StandbySettings
        {
            Endpoints = [.. sources],
            SnapshotPath = Path.Combine(DurableFiles.FullPath(flags.TextOrNull("data-dir") ?? $"{flags.Text("name")}.etcd"), "standby-snapshot.tmp"),
            Tls = TlsOf(flags.Text("standby-cert"), flags.Text("standby-key"), flags.Text("standby-cacert")),
            HasCertificate = flags.Text("standby-cert").Length > 0,
            User = user,
            PasswordFile = passwordFile is null ? null : PasswordIn(passwordFile),
            CheckInterval = interval < CheckIntervalMax ? interval : CheckIntervalMax,
        };
    }

    // The password and all keys would cross the network unprotected. A Unix socket only causes a warning.
    private static void RefuseClearText(FlagValues flags, ClientEndpoint[] sources)
    {
        string[] tls = ["standby-cacert", "standby-cert", "standby-key"];
        var given = string.Join(", ", tls.Where(flags.IsChanged).Select(static name => $"--{name}"));
        if (given.Length > 0 && Array.Find(sources, static source => source is { IsSecure: false, Address: not UnixDomainSocketEndPoint }) is { } plain)
        {
            throw new ConfigException(
                $"{given} cannot protect the connection to {plain.Text}: use https in --standby-of, or remove the TLS files to follow in clear text");
        }
    }

    private static ClientEndpoint EndpointOf(string text)
    {
        if (text.Contains('@', StringComparison.Ordinal) && !text.StartsWith("unix", StringComparison.OrdinalIgnoreCase))
        {
            throw new ConfigException("--standby-of takes no credentials; use --standby-user and --standby-password-file");
        }

        var end = text.IndexOf("://", StringComparison.Ordinal);
        var scheme = end < 0 ? null : Array.Find(["http", "https", "unix", "unixs"], known => known.Equals(text[..end], StringComparison.OrdinalIgnoreCase));
        var endpoint = end < 0 || scheme is not null ? ClientEndpoint.Parse(end < 0 ? text : scheme + text[end..]) : null;
        return endpoint is { Address: not (System.Net.IPEndPoint { Port: 0 } or System.Net.DnsEndPoint { Port: 0 }), Authority.Length: > 0 }
            && Uri.CheckHostName(endpoint.Host) != UriHostNameType.Unknown
            ? endpoint
            : throw new ConfigException($"invalid endpoint \"{text}\" in --standby-of: expected a client URL of the source, such as https://10.0.0.1:2379");
    }

    private static ClientTls? TlsOf(string certificate, string key, string roots)
    {
        if ((certificate.Length == 0) != (key.Length == 0))
        {
            throw new ConfigException("--standby-cert and --standby-key must be given together");
        }

        try
        {
            return certificate.Length + roots.Length == 0 ? null : ClientTls.Load(certificate, key, roots, serverName: "", skipsVerification: false, isDefault: true);
        }
        catch (CtlException failure)
        {
            throw new ConfigException($"cannot use --standby-cacert, --standby-cert and --standby-key: {failure.Message}");
        }
    }

    private static SecretFile PasswordIn(string path)
    {
        try
        {
            return new SecretFile(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"cannot read --standby-password-file: {FileFailure.Of(failure, path)}");
        }
    }
}
