using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Net.Tls;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Startup;

/// <summary>The client listen endpoints and their TLS configuration.</summary>
internal static class ClientPorts
{
    /// <exception cref="ConfigException">A TLS file is missing or invalid.</exception>
    public static IReadOnlyList<ListenEndPoint> Of(ServerOptions options, IReadOnlyList<EtcdUrl> urls, ILogger logger)
    {
        var files = options.ClientAutoTls && urls.Any(static url => url.IsTls) ? MadeFor(options, logger) : options.ClientTls;
        var tls = files is not null && urls.Any(static url => url.IsTls) ? new TlsServer(files, logger) : null;
        foreach (var url in urls.Where(url => !url.IsTls && options.ClientTls is not null))
        {
            logger.LogWarning("client URL {Url} uses http, so the configured certificate and key are ignored for it", url);
        }

        return [.. urls.Select(url => new ListenEndPoint(url.ToListenEndPoint(), url.IsTls ? tls : null))];
    }

    // etcd: Config.ClientSelfCert.
    private static TlsFiles MadeFor(ServerOptions options, ILogger logger)
    {
        var directory = Path.Combine(options.DataDirectory, "fixtures", "client");
        var hosts = options.ListenClientUrls.Where(static url => url is { IsTls: true, IsSocket: false }).Select(static url => url.Host);
        var (certificate, key) = SelfSignedCertificate.EnsureIn(directory, hosts, options.SelfSignedYears, TimeProvider.System);
        logger.LogWarning("serving clients with the self-signed certificate {Certificate}", certificate);
        return new TlsFiles(certificate, key) { Protocol = options.TlsProtocol };
    }
}
