using System.Runtime.CompilerServices;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>When the configured certificates expire. Like the listeners, this ignores an invalid replacement.</summary>
internal static class CertificateMetrics
{
    public static void Register(MetricRegistry registry, TlsFiles? client, TlsFiles? peer)
    {
        var watches = FilesOf(client, "").Concat(FilesOf(peer, "peer-"))
            .Select(static file => (file.Flag, Expiry: Watch(file.Paths)))
            .Where(static file => file.Expiry is not null)
            .ToArray();
        registry.GaugesOf(
            "actor_etcd_certificate_expiry_timestamp_seconds",
            "The earliest expiry of a certificate in that flag's file, as a Unix timestamp.",
            ["flag"],
            () => watches.Select(static file => (new[] { file.Flag }, file.Expiry!.Current.Value)));
    }

    private static IEnumerable<(string Flag, string[] Paths)> FilesOf(TlsFiles? tls, string prefix)
    {
        if (tls is not null)
        {
            yield return ($"{prefix}cert-file", [tls.Certificate, tls.Key]);
        }

        if (tls?.ClientCertificate is { } outgoing)
        {
            yield return ($"{prefix}client-cert-file", [outgoing.Certificate, outgoing.Key]);
        }

        if (tls?.TrustedAuthorities is { } authorities)
        {
            yield return ($"{prefix}trusted-ca-file", [authorities]);
        }
    }

    private static FileMonitor<StrongBox<double>>? Watch(string[] paths)
    {
        try
        {
            var watch = new FileMonitor<StrongBox<double>>(paths, () => new(ExpiryOf(paths)), static _ => { });
            _ = watch.Current;
            return watch;
        }
        catch (ConfigException)
        {
            // A listener that needs the file reports this.
            return null;
        }
    }

    private static double ExpiryOf(string[] paths)
    {
        if (paths is [var certificate, var key])
        {
            _ = CertificateFiles.ReadCertificate(certificate, key);
        }

        var earliest = CertificateFiles.ReadAuthorities(paths[0]).Min(static one => one.NotAfter.ToUniversalTime());
        return (earliest - DateTime.UnixEpoch).TotalSeconds;
    }
}
