using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Server.Net.Tls;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

public sealed class RemoteAddressCheckSpec
{
    [Theory]
    [InlineData("", "10.0.0.1")]
    [InlineData("10.0.0.1", "10.0.0.1")]
    [InlineData("10.0.0.1", "::ffff:10.0.0.1")]
    [InlineData("fe80::1", "fe80::1%3")]
    [InlineData("10.0.0.9,one.example", "10.0.0.1")]
    [InlineData("unknown.example,one.example", "10.0.0.1")]
    [InlineData("*.example", "10.0.0.1")]
    [InlineData("*.EXAMPLE", "10.0.0.1")]
    public async Task Certificate_is_accepted_from_the_host_that_it_names(string names, string remote)
        => await new RemoteAddressCheck(new Table()).CheckAsync(Certificate(names), IPAddress.Parse(remote), default);

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.2", "x509: certificate is valid for 10.0.0.1, not 10.0.0.2")]
    [InlineData("one.example", "10.0.0.2", "tls: \"10.0.0.2\" does not match any of DNSNames [\"one.example\"]")]
    [InlineData("10.0.0.1,one.example", "10.0.0.2", "tls: \"10.0.0.2\" does not match any of DNSNames [\"one.example\"]")]
    [InlineData("*.one.example", "10.0.0.1", "tls: \"10.0.0.1\" does not match any of DNSNames [\"*.one.example\"]")]
    [InlineData("unknown.example", "10.0.0.1", "tls: \"10.0.0.1\" does not match any of DNSNames [\"unknown.example\"] (lookup unknown.example")]
    public async Task Certificate_is_refused_from_another_host(string names, string remote, string reason)
    {
        var refusal = await Assert.ThrowsAsync<TlsRefusedException>(
            () => new RemoteAddressCheck(new Table()).CheckAsync(Certificate(names), IPAddress.Parse(remote), default));
        Assert.StartsWith(reason, refusal.Message, StringComparison.Ordinal);
    }

    private static X509Certificate2 Certificate(string names)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=member", key, HashAlgorithmName.SHA256);
        var hosts = new SubjectAlternativeNameBuilder();
        foreach (string name in names.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (IPAddress.TryParse(name, out IPAddress? address))
            {
                hosts.AddIpAddress(address);
            }
            else
            {
                hosts.AddDnsName(name);
            }
        }

        if (names.Length > 0)
        {
            request.CertificateExtensions.Add(hosts.Build());
        }

        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private sealed class Table : INameResolver
    {
        public Task<IReadOnlyList<IPAddress>> AddressesOfAsync(string name, CancellationToken cancellationToken)
            => name == "one.example"
                ? Task.FromResult<IReadOnlyList<IPAddress>>([IPAddress.Parse("10.0.0.1")])
                : throw new SocketException((int)SocketError.HostNotFound);

        public Task<string> NameOfAsync(IPAddress address, CancellationToken cancellationToken)
            => Task.FromResult($"{address}" == "10.0.0.1" ? "one.example." : "two.example.org.");
    }
}
