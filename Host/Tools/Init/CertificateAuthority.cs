using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Issues and records ECDSA P-256 certificates. Certificates and keys are PEM text.</summary>
internal sealed class CertificateAuthority(
    CertificateFile own, string keyPem, CertificateLedger ledger, DateTimeOffset now, int days)
{
    public const int LifetimeDays = 3650;

    // The clocks of new machines are often wrong by a time zone.
    private static readonly TimeSpan ClockSkew = TimeSpan.FromDays(1);
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    public string Certificate => own.Pem;

    public string Serial => own.Serial;

    /// <summary>Whether the certificate names this CA as its issuer, and is not the CA's own.</summary>
    public bool IsIssuerOf(CertificateFile file) => file.Issuer == own.Issuer && file.Serial != own.Serial;

    /// <summary>False for a CA of 0.4.0, which recorded no certificates.</summary>
    public bool IsRecorded => ledger.Has(own);

    public static (string Certificate, string Key) CreateRoot(string name, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var usage = X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign;
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));

        // Backdated, because no renewal could repair a CA that a wrong clock has made start in the future.
        using var certificate = request.CreateSelfSigned(now.AddDays(-LifetimeDays), now.AddDays(LifetimeDays));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Recognizes a <see cref="RevocationList"/> by its issuer's name, and by having no expiry.</summary>
    public static bool HasWritten(ReadOnlySpan<byte> list)
        => list.IndexOf("ActorEtcd "u8) >= 0 && list.IndexOf("99991231235959Z"u8) >= 0;

    /// <param name="hosts">With any, the certificate is also valid for a server.</param>
    public (string Certificate, string Key) Issue(X500DistinguishedName subject, params string[] hosts)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        OidCollection uses = hosts.Length > 0 ? [ServerAuthentication, ClientAuthentication] : [ClientAuthentication];
        X509Extension[] extensions =
        [
            X509BasicConstraintsExtension.CreateForEndEntity(critical: true),
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true),
            new X509EnhancedKeyUsageExtension(uses, critical: false),
        ];
        return (Sign(subject, new PublicKey(key), extensions, hosts), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>Keeps the key, so that a running member needs only one file replaced.</summary>
    public void Renew(CertificateFile file, string[] furtherHosts)
    {
        using var old = X509Certificate2.CreateFromPem(file.Pem);
        string[] hosts = furtherHosts.Length > 0 ? [.. file.Hosts, .. furtherHosts] : [];
        var renewed = Sign(old.SubjectName, old.PublicKey, old.Extensions, hosts, KeyGeneration.Of(file.Serial));
        FolderFiles.Write(file.Folder, ($"{file.Kind}.pem", renewed));
    }

    public void ReplaceKey(CertificateFile file)
    {
        using var old = X509Certificate2.CreateFromPem(file.Pem);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var extensions = old.Extensions.Where(static one => one is not X509SubjectKeyIdentifierExtension);
        var certificate = Sign(old.SubjectName, new PublicKey(key), extensions, hosts: []);
        FolderFiles.Write(file.Folder, FolderFiles.Pair(file.Kind, (certificate, key.ExportPkcs8PrivateKeyPem())));
    }

    public void Revoke(string scope, long generation)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(keyPem);
        ledger.Record(RevocationStatement.Sign(scope, generation, key));
    }

    public bool HasSigned(CertificateFile file)
    {
        using var certificate = X509Certificate2.CreateFromPem(file.Pem);
        using var root = X509Certificate2.CreateFromPem(own.Pem);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(root);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        return chain.Build(certificate);
    }

    /// <summary>
    /// In DER, which is all that current etcd reads. It has the serial numbers of retired CAs too, for hosts that still
    /// trust those. They are random, so they match no other certificate.
    /// </summary>
    public byte[] RevocationList()
    {
        using var root = X509Certificate2.CreateFromPem(own.Pem, keyPem);
        var list = new CertificateRevocationListBuilder();
        foreach (var serial in ledger.RevokedSerials)
        {
            list.AddEntry(Convert.FromHexString(serial), now - ClockSkew);
        }

        var (number, end) = (now.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue);
        return list.Build(root, number, end, HashAlgorithmName.SHA256, thisUpdate: now - ClockSkew);
    }

    /// <exception cref="ConfigException">New certificates would outlast the CA.</exception>
    public DateTimeOffset CheckLifetime()
    {
        using var root = X509Certificate2.CreateFromPem(own.Pem);
        var end = DateTimeOffset.FromUnixTimeSeconds(now.AddDays(days).ToUnixTimeSeconds());
        return end <= root.NotAfter ? end : throw new ConfigException(
            $"the CA expires at {root.NotAfter.ToUniversalTime():u}; give fewer --days, or use 'init rotate'");
    }

    private static X509Extension AlternativeNames(string[] hosts)
    {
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

        return names.Build();
    }

    /// <param name="generation">Null for a new key.</param>
    private string Sign(
        X500DistinguishedName subject,
        PublicKey key,
        IEnumerable<X509Extension> kept,
        string[] hosts,
        long? generation = null)
    {
        using var root = X509Certificate2.CreateFromPem(own.Pem, keyPem);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var issuer = X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            root, includeKeyIdentifier: true, includeIssuerAndSerial: false);
        X509Extension[] replacements = hosts.Length > 0 ? [issuer, AlternativeNames(hosts)] : [issuer];
        foreach (var extension in replacements.UnionBy(kept, static one => one.Oid?.Value))
        {
            request.CertificateExtensions.Add(extension);
        }

        var start = new[] { now - ClockSkew, new DateTimeOffset(root.NotBefore) }.Max();
        var serial = KeyGeneration.NewSerial(generation ?? ledger.GenerationOf(Holder.Of(subject)));
        using var certificate = request.Create(root, start, CheckLifetime(), serial);
        var pem = certificate.ExportCertificatePem();
        ledger.Record(pem);
        return pem;
    }
}
