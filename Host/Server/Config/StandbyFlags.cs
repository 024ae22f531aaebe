using System.Net.Sockets;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Standby;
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

        var files = new CredentialFiles("--standby");
        ClientEndpoint[] sources = [.. endpoints.Select(EndpointOf)];
        RefuseClearText(flags, sources);
        var interval = flags.Duration("standby-check-interval");
        return new StandbySettings
        {
            Endpoints = [.. sources],
            SnapshotPath = Path.Combine(DurableFiles.FullPath(flags.TextOrNull("data-dir") ?? $"{flags.Text("name")}.etcd"), "standby-snapshot.tmp"),
            Tls = files.Tls(flags.Text("standby-cert"), flags.Text("standby-key"), flags.Text("standby-cacert")),
            HasCertificate = flags.Text("standby-cert").Length > 0,
            User = flags.TextOrNull("standby-user"),
            PasswordFile = files.Password(flags.Text("standby-user"), flags.Text("standby-password-file")),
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
}
