using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>Matches a certificate's SANs against a host, with the rules and messages of Go's <c>Certificate.VerifyHostname</c>.</summary>
internal static class CertificateNames
{
    public static IReadOnlyList<string> DnsNames(X509Certificate2 certificate)
        => [.. NamesOf(certificate).SelectMany(static names => names.EnumerateDnsNames())];

    public static IReadOnlyList<IPAddress> Addresses(X509Certificate2 certificate)
        => [.. NamesOf(certificate).SelectMany(static names => names.EnumerateIPAddresses())];

    /// <summary>Null if the certificate is valid for the host name or address, otherwise the error message.</summary>
    public static string? Mismatch(X509Certificate2 certificate, string host)
    {
        var names = DnsNames(certificate);
        if (IPAddress.TryParse(host.Trim('[', ']'), out var address))
        {
            var addresses = Addresses(certificate);
            return addresses.Contains(Plain(address)) ? null
                : addresses.Count == 0 ? $"x509: cannot validate certificate for {host} because it doesn't contain any IP SANs"
                : $"x509: certificate is valid for {string.Join(", ", addresses)}, not {host}";
        }

        return names.Any(pattern => Matches(pattern, host)) ? null
            : names.Count > 0 ? $"x509: certificate is valid for {string.Join(", ", names)}, not {host}"
            : VerifiedClient.Of(certificate) is { } named && Matches(named.CommonName, host)
                ? "x509: certificate relies on legacy Common Name field, use SANs instead"
            : $"x509: certificate is not valid for any names, but wanted to match {host}";
    }

    /// <summary>Unmaps an IPv4-mapped IPv6 address.</summary>
    public static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? new IPAddress(address.GetAddressBytes())
        : address;

    // A star stands for one whole label, the first.
    private static bool Matches(string pattern, string host)
    {
        var wanted = pattern.Split('.');
        var labels = host.TrimEnd('.').Split('.');
        return wanted.Length == labels.Length
            && labels.All(static label => label.Length > 0)
            && wanted.Zip(labels).Select((pair, at) => (at == 0 && pair.First == "*" && labels.Length > 1)
                || pair.First.Equals(pair.Second, StringComparison.OrdinalIgnoreCase)).All(static same => same);
    }

    private static IEnumerable<X509SubjectAlternativeNameExtension> NamesOf(X509Certificate2 certificate)
        => certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>();
}
