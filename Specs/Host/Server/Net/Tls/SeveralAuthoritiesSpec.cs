using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

/// <summary>CA and revocation files while a CA is being replaced. Every authority here counts its serial numbers from the same start.</summary>
public sealed class SeveralAuthoritiesSpec : IDisposable
{
    private readonly TempDir _dir = new();

    public void Dispose() => _dir.Dispose();

    [Fact]
    public void Authorities_of_one_name_each_admit_their_certificates_and_no_others()
    {
        using var old = Authority("old", "ca");
        using var next = Authority("next", "ca");
        using var stranger = Authority("stranger", "ca");
        var verifier = Verifier([old, next]);

        Check(verifier, old.Issue("a"));
        Check(verifier, next.Issue("b"));
        Assert.Throws<TlsRefusedException>(() => Check(verifier, stranger.Issue("c")));
    }

    [Fact]
    public void Every_list_of_the_file_revokes_for_its_issuer()
    {
        using var old = Authority("old", "old");
        using var next = Authority("next", "next");
        var (sameSerial, revoked, kept) = (old.Issue("a"), next.Issue("b"), next.Issue("c"));
        var verifier = Verifier([old, next], Join("crl", old.Revoke("crl"), next.Revoke("crl", revoked)));

        Assert.Contains("revoked", Assert.Throws<TlsRefusedException>(() => Check(verifier, revoked)).Message, StringComparison.Ordinal);
        Check(verifier, kept);
        Check(verifier, sameSerial);
    }

    [Fact]
    public void First_list_revokes_presented_certificates_of_any_issuer_as_in_etcd()
    {
        using var old = Authority("old", "old");
        using var next = Authority("next", "next");
        var revoked = old.Issue("a");

        Assert.Throws<TlsRefusedException>(() => Check(Verifier([old, next], next.Revoke("crl", revoked)), revoked));
    }

    [Fact]
    public void Trusted_authority_is_revoked_only_by_the_list_of_its_issuer()
    {
        using var root = Authority("root", "root");
        using var other = Authority("other", "other");
        using var issuing = new TestAuthority(_dir.Path, "issuing", root);
        var client = issuing.Issue("a");
        var authority = new IssuedCertificate(issuing.Path, string.Empty, issuing.Certificate.SerialNumberBytes.ToArray());

        Assert.Throws<TlsRefusedException>(() => Check(Verifier([issuing], root.Revoke("crl", authority)), client));
        Check(Verifier([issuing], other.Revoke("crl", authority)), client);
    }

    [Fact]
    public void File_whose_last_list_is_cut_off_is_invalid()
    {
        using var authority = Authority("ca", "ca");
        var path = authority.Revoke("crl");
        File.AppendAllText(path, "\n" + File.ReadAllText(path)[..60]);

        Assert.Throws<ConfigException>(() => Verifier([authority], path));
    }

    private static void Check(CertificateVerifier verifier, IssuedCertificate issued)
    {
        using var certificate = X509CertificateLoader.LoadCertificateFromFile(issued.CertificatePath);
        verifier.Check(certificate, [], CertificateUse.Client);
    }

    private TestAuthority Authority(string folder, string name) => new(Directory.CreateDirectory(Path.Combine(_dir.Path, folder)).FullName, name);

    private CertificateVerifier Verifier(TestAuthority[] trusted, string? lists = null) => new(
        new TlsFiles(string.Empty, string.Empty, Join("cas.pem", [.. trusted.Select(static authority => authority.Path)]), lists)
        {
            Protocol = TlsProtocol.Parse("TLS1.2", string.Empty, string.Empty),
        },
        static failure => throw failure);

    private string Join(string name, params string[] files)
    {
        var path = Path.Combine(_dir.Path, name);
        File.WriteAllLines(path, files.Select(File.ReadAllText));
        return path;
    }
}
