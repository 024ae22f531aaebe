using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>
/// The v2 proxy's TLS settings for connections to members: its client TLS files, or else its peer TLS files (etcd 3.4:
/// <c>startProxy</c>).
/// </summary>
internal static class MemberTls
{
    /// <summary>Returns null if no TLS flag is set; members are then verified against the system CAs.</summary>
    /// <exception cref="ConfigException">A TLS file is missing or invalid.</exception>
    public static TlsClientContext? Of(ServerOptions options)
    {
        var files = options.ClientTls ?? options.PeerTls;
        if (files is null && !options.ClientAutoTls)
        {
            return null;
        }

        // With --auto-tls, members use self-signed certificates, which are required but cannot be verified.
        return new TlsClientContext(files ?? new TlsFiles("", "") { Protocol = TlsProtocol.Default }, options.ClientAutoTls);
    }
}
