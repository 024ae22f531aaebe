using System.Net;
using System.Net.Security;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Net.Tls;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Startup;

/// <summary>Builds the peer transport's TLS configuration from the <c>--peer-*</c> flags.</summary>
internal sealed class PeerTls(PeerTlsRules rules) : IPeerTls
{
    /// <summary>Null if no peer certificate is configured.</summary>
    /// <exception cref="ConfigException">A TLS file is missing or invalid.</exception>
    public static IPeerTls? Of(ServerOptions options, ILogger logger)
    {
        var files = options.PeerTls ?? (options.PeerAutoTls ? MadeFor(options, logger) : null);
        return files is null
            ? null
            : new PeerTls(new PeerTlsRules(files, options.PeerAutoTls, options.PeerSkipsAddresses, new SystemNameResolver(), logger));
    }

    public SslServerAuthenticationOptions AcceptOptions() => rules.ForAccepting();

    public SslClientAuthenticationOptions CallOptions(string host) => rules.ForCalling(host);

    public void CheckCaller(SslStream stream, IPAddress? caller)
    {
        if (caller is not null)
        {
            // Each caller has a thread of its own.
            rules.CheckAddressAsync(stream.RemoteCertificate, caller, CancellationToken.None).GetAwaiter().GetResult();
        }
    }

    public string? OwnFault() => rules.OwnFault();

    public string ReasonOf(Exception failure) => PeerTlsRules.ReasonOf(failure);

    // etcd: Config.PeerSelfCert.
    private static TlsFiles MadeFor(ServerOptions options, ILogger logger)
    {
        var directory = Path.Combine(options.DataDirectory, "fixtures", "peer");
        var hosts = options.ListenPeerUrls.Where(static url => url is { IsTls: true, IsSocket: false }).Select(static url => url.Host);
        var (certificate, key) = SelfSignedCertificate.EnsureIn(directory, hosts, options.SelfSignedYears, TimeProvider.System);
        logger.LogWarning("https peer URLs, if any, use the self-signed certificate {Certificate}", certificate);
        return new TlsFiles(certificate, key) { Protocol = options.TlsProtocol };
    }
}
