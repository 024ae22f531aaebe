using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

/// <summary>Certificates with Ed25519 keys, which .NET cannot issue natively.</summary>
internal static class Ed25519Files
{
    /// <summary>Issues one for 127.0.0.1 and localhost.</summary>
    public static TlsFiles Issue(TestAuthority authority, string directory, string commonName)
    {
        byte[] document = PrivateKey(RandomNumberGenerator.GetBytes(32));
        byte[] key = Ed25519Keys.Algorithm.PublicKeyOf(Ed25519Keys.SeedOf(document));
        var open = new PublicKey(new Oid(Ed25519Keys.Oid), null, new AsnEncodedData(key));
        var request = new CertificateRequest(new X500DistinguishedName($"CN={commonName}"), open, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using ECDsa issuer = authority.Certificate.GetECDsaPrivateKey()!;
        using X509Certificate2 issued = request.Create(
            authority.Certificate.SubjectName, X509SignatureGenerator.CreateForECDsa(issuer), DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1), RandomNumberGenerator.GetBytes(8));
        string path = Path.Combine(directory, commonName);
        File.WriteAllText(path + ".pem", issued.ExportCertificatePem());
        File.WriteAllText(path + "-key.pem", PemEncoding.WriteString("PRIVATE KEY", document));
        return new TlsFiles(path + ".pem", path + "-key.pem") { Protocol = TlsProtocol.Default };
    }

    // RFC 8410, section 7.
    private static byte[] PrivateKey(byte[] seed)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            writer.WriteInteger(0);
            using (writer.PushSequence())
            {
                writer.WriteObjectIdentifier(Ed25519Keys.Oid);
            }

            using (writer.PushOctetString())
            {
                writer.WriteOctetString(seed);
            }
        }

        return writer.Encode();
    }
}
