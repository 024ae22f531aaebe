using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>The TLS flags for either clients or peers (etcd: <c>transport.TLSInfo</c>).</summary>
/// <param name="Certificate">A PEM file with the certificate, followed by its intermediates.</param>
/// <param name="Key">PEM file with the private key.</param>
/// <param name="TrustedAuthorities">PEM file with the authorities whose certificates are accepted; the machine's own when null.</param>
/// <param name="RevocationList">File with the serial numbers that are not accepted any more.</param>
/// <param name="RequireClientCertificate">Whether clients must present a certificate.</param>
/// <param name="AllowedHostnames">A client certificate must be valid for one of these hosts; empty for any.</param>
/// <param name="AllowedCommonNames">A client certificate must have one of these common names; empty for any.</param>
internal sealed record TlsFiles(
    string Certificate,
    string Key,
    string? TrustedAuthorities = null,
    string? RevocationList = null,
    bool RequireClientCertificate = false,
    IReadOnlyList<string>? AllowedHostnames = null,
    IReadOnlyList<string>? AllowedCommonNames = null)
{
    public required TlsProtocol Protocol { get; init; }

    /// <summary>Whether a client certificate's common name is a user. Only <c>--client-cert-auth</c> says so; a CA file alone admits connections.</summary>
    public bool CommonNameIsUser { get; init; }

    /// <summary>Null unless a CA of <c>init</c> is trusted.</summary>
    public KnownRevocations? Revocations { get; init; }

    /// <summary>The files of the certificate and key that outgoing connections present.</summary>
    public (string Certificate, string Key) Outgoing => ClientCertificate ?? (Certificate, Key);

    /// <summary>A separate certificate and key for outgoing connections; null if there is none.</summary>
    public (string Certificate, string Key)? ClientCertificate { get; private init; }

    /// <exception cref="ConfigException">Only one of certificate and key is given, or names are allowed in two ways.</exception>
    public static TlsFiles? Of(
        string certificate,
        string key,
        string authorities,
        string revocations,
        bool requireCertificate,
        IReadOnlyList<string> hostnames,
        IReadOnlyList<string> commonNames,
        TlsProtocol protocol)
    {
        if (certificate.Length == 0 && key.Length == 0)
        {
            return null;
        }

        if (certificate.Length == 0 || key.Length == 0)
        {
            throw new ConfigException($"KeyFile and CertFile must both be present[key: {key}, cert: {certificate}]");
        }

        if (hostnames.Count > 0 && commonNames.Count > 0)
        {
            throw new ConfigException(
                $"AllowedCNs and AllowedHostnames are mutually exclusive (cns=[{string.Join(' ', commonNames)}], hostnames=[{string.Join(' ', hostnames)}])");
        }

        // As in etcd, setting a CA file makes client certificates mandatory.
        return new TlsFiles(
            certificate,
            key,
            NullIfEmpty(authorities),
            NullIfEmpty(revocations),
            requireCertificate || authorities.Length > 0,
            hostnames,
            commonNames)
        {
            Protocol = protocol,
            CommonNameIsUser = requireCertificate,
        };
    }

    /// <summary>Adds a separate certificate for outgoing connections, unless both paths are empty.</summary>
    /// <exception cref="ConfigException">Only one of certificate and key is given.</exception>
    public TlsFiles WithClientCertificate(string certificate, string key) => (certificate.Length, key.Length) switch
    {
        (0, 0) => this,
        (0, _) or (_, 0) => throw new ConfigException($"ClientKeyFile and ClientCertFile must both be present or both absent: key: {key}, cert: {certificate}"),
        _ => this with { ClientCertificate = (certificate, key) },
    };

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}
