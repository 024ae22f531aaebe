using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Issues ECDSA P-256 certificates. All input and output is PEM text.</summary>
internal sealed class CertificateAuthority(string certificatePem, string keyPem, DateTimeOffset now, int days)
{
    public const int LifetimeDays = 3650;

    // The clocks of new machines are often wrong by a time zone.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromDays(1);
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    public string Certificate => certificatePem;

    public static (string Certificate, string Key) CreateRoot(string name, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var usage = X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign;
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.CreateSelfSigned(now - ClockSkew, now.AddDays(LifetimeDays));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    public (string Certificate, string Key) IssueForUser(string name, bool hasPassword = false)
    {
        var subject = new X500DistinguishedNameBuilder();
        if (hasPassword)
        {
            // The JSON gateway and the gRPC proxy refuse a certificate with a common name.
            subject.AddOrganizationName("clients");
            subject.AddOrganizationalUnitName(name);
        }
        else
        {
            subject.AddCommonName(name);
        }

        return Issue(subject.Build(), new X509EnhancedKeyUsageExtension([ClientAuthentication], critical: false));
    }

    /// <summary>The certificate has no common name, which would authenticate the user of that name.</summary>
    public (string Certificate, string Key) IssueForMember(string name, IEnumerable<string> hosts)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddOrganizationalUnitName(name);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct())
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        var usage = new X509EnhancedKeyUsageExtension([ServerAuthentication, ClientAuthentication], critical: false);
        return Issue(subject.Build(), usage, names.Build());
    }

    /// <summary>Keeps the key, so that a running member needs only one file replaced.</summary>
    /// <returns>Null if this CA has not signed the certificate.</returns>
    public string? Renew(string pem)
    {
        using var old = X509Certificate2.CreateFromPem(pem);
        using var root = X509Certificate2.CreateFromPem(certificatePem);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(root);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(old) ? Sign(old.SubjectName, old.PublicKey, old.Extensions) : null;
    }

    private (string Certificate, string Key) Issue(X500DistinguishedName subject, params X509Extension[] purposes)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = X509Certificate2.CreateFromPem(certificatePem);
        X509Extension[] extensions =
        [
            X509BasicConstraintsExtension.CreateForEndEntity(critical: true),
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true),
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                root, includeKeyIdentifier: true, includeIssuerAndSerial: false),
            .. purposes,
        ];
        return (Sign(subject, new PublicKey(key), extensions), key.ExportPkcs8PrivateKeyPem());
    }

    private string Sign(X500DistinguishedName subject, PublicKey key, IEnumerable<X509Extension> extensions)
    {
        using var root = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        var end = DateTimeOffset.FromUnixTimeSeconds(now.AddDays(days).ToUnixTimeSeconds());
        if (end > root.NotAfter)
        {
            throw new ConfigException(
                $"the CA expires at {root.NotAfter.ToUniversalTime():u}; give fewer --days, or rotate the CA");
        }

        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        foreach (var extension in extensions)
        {
            request.CertificateExtensions.Add(extension);
        }

        var start = new[] { now - ClockSkew, new DateTimeOffset(root.NotBefore) }.Max();
        using var certificate = request.Create(root, start, end, RandomNumberGenerator.GetBytes(16));
        return certificate.ExportCertificatePem();
    }
}
