using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>
/// Checks a certificate's SANs against the connection's source address, so that a certificate stolen from one host is useless on
/// another (etcd: <c>checkCertSAN</c>).
/// </summary>
internal sealed class RemoteAddressCheck(INameResolver resolver)
{
    /// <exception cref="TlsRefusedException">The certificate names hosts, and none of them has the address.</exception>
    public async Task CheckAsync(X509Certificate2 certificate, IPAddress remote, CancellationToken cancellationToken)
    {
        var address = CertificateNames.Plain(remote);
        var addresses = CertificateNames.Addresses(certificate);
        var names = CertificateNames.DnsNames(certificate);
        if ((addresses.Count == 0 && names.Count == 0) || addresses.Contains(address))
        {
            return;
        }

        if (names.Count == 0)
        {
            throw new TlsRefusedException(CertificateNames.Mismatch(certificate, $"{address}")!);
        }

        List<string> failures = [];
        if (!await LeadsToAsync(names, address, failures, cancellationToken) && !await IsNamedAsync(address, names, failures, cancellationToken))
        {
            var reason = failures.Count > 0 ? $" ({string.Join("; ", failures)})" : string.Empty;
            throw new TlsRefusedException(
                $"tls: \"{address}\" does not match any of DNSNames [{string.Join(' ', names.Select(static name => $"\"{name}\""))}]{reason}");
        }
    }

    private async Task<bool> LeadsToAsync(
        IEnumerable<string> names, IPAddress address, List<string> failures, CancellationToken cancellationToken)
    {
        foreach (var name in names.Where(static name => !IsWildcard(name)))
        {
            try
            {
                if ((await resolver.AddressesOfAsync(name, cancellationToken)).Any(found => CertificateNames.Plain(found).Equals(address)))
                {
                    return true;
                }
            }
            catch (SocketException unknown)
            {
                failures.Add($"lookup {name}: {unknown.Message}");
            }
        }

        return false;
    }

    private async Task<bool> IsNamedAsync(
        IPAddress address, IEnumerable<string> names, List<string> failures, CancellationToken cancellationToken)
    {
        try
        {
            var found = (await resolver.NameOfAsync(address, cancellationToken)).TrimEnd('.');
            return names.Any(name => IsWildcard(name)
                ? found.EndsWith(name[1..], StringComparison.OrdinalIgnoreCase)
                : found.Equals(name, StringComparison.OrdinalIgnoreCase));
        }
        catch (SocketException unknown)
        {
            failures.Add($"lookup {address}: {unknown.Message}");
            return false;
        }
    }

    private static bool IsWildcard(string name) => name.StartsWith("*.", StringComparison.Ordinal);
}
