using ActorEtcd.Client;
using Akka.Configuration;

namespace ActorEtcd.Host.Member.Api;

/// <summary>Checks <see cref="EtcdListenerTlsOptions"/>, and passes them to the server.</summary>
internal static class ListenerTlsFlags
{
    /// <summary>The server flags, without dashes, for the typed TLS options of a node.</summary>
    /// <exception cref="ConfigurationException">An option is invalid; the message names it.</exception>
    public static IEnumerable<(string Flag, string Value)> Of(EtcdOptions node)
    {
        string?[] peerUrls = [node.InitialCluster, node.ListenPeerUrls];
        string?[] clientUrls = [node.ClientUrls, .. node.Server.Where(static flag => flag.Key.StartsWith("listen-", StringComparison.Ordinal)).Select(static flag => flag.Value)];
        return
        [
            .. node.PeerTls?.FlagsOf(node, nameof(node.PeerTls), "peer-", "peer-", nameof(node.InitialCluster), peerUrls) ?? [],
            .. node.ClientListenerTls?.FlagsOf(node, nameof(node.ClientListenerTls), string.Empty, "client-", nameof(node.ClientUrls), clientUrls) ?? [],
        ];
    }

    private static List<(string Flag, string Value)> FlagsOf(
        this EtcdListenerTlsOptions tls, EtcdOptions node, string option, string own, string caller, string urlsOption, string?[] urls)
    {
        // The node would otherwise run in plaintext although TLS is configured.
        if (!urls.Any(static text => text is not null && (text.Contains("https://", StringComparison.Ordinal) || text.Contains("unixs://", StringComparison.Ordinal))))
        {
            throw Invalid($"is set, but {urlsOption} has no https:// URL");
        }

        List<(string Flag, string Value)> flags =
        [
            ($"{own}cert-file", Existing(tls.CertFile, nameof(tls.CertFile))),
            ($"{own}key-file", Existing(tls.KeyFile, nameof(tls.KeyFile))),
        ];
        if (tls.TrustedCaFile is not null)
        {
            flags.Add(($"{own}trusted-ca-file", Existing(tls.TrustedCaFile, nameof(tls.TrustedCaFile))));
            flags.Add(($"{own}client-cert-auth", "true"));
        }
        else if (tls.RevocationListFile is not null || tls.AllowedHostnames.Count > 0)
        {
            throw Invalid($"needs {nameof(tls.TrustedCaFile)} to check {nameof(tls.RevocationListFile)} or {nameof(tls.AllowedHostnames)}");
        }

        if (tls.RevocationListFile is not null)
        {
            flags.Add(($"{caller}crl-file", Existing(tls.RevocationListFile, nameof(tls.RevocationListFile))));
        }

        if (tls.AllowedHostnames.Count > 0)
        {
            flags.Add(($"{caller}cert-allowed-hostname", string.Join(',', tls.AllowedHostnames)));
        }

        return flags.Select(static flag => flag.Flag).FirstOrDefault(node.Security.ContainsKey) is { } twice
            ? throw Invalid($"conflicts with {nameof(node.Security)}[\"{twice}\"]; set only one")
            : flags;

        ConfigurationException Invalid(string problem) => new($"{nameof(EtcdOptions)}.{option} {problem}");

        string Existing(string? path, string name) => File.Exists(path)
            ? path
            : throw new ConfigurationException($"{nameof(EtcdOptions)}.{option}.{name} {(path is null ? "is not set" : $"is not an existing file: {path}")}");
    }
}
