using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls.Platform;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>A certificate with an Ed25519 key. .NET does not support those, so it is passed to OpenSSL directly.</summary>
internal sealed class Ed25519Certificate
{
    /// <param name="issuers">The intermediates to send with it.</param>
    /// <param name="keyPem">The key in PEM form.</param>
    /// <exception cref="CryptographicException">The key does not match the certificate, or OpenSSL is not installed.</exception>
    public Ed25519Certificate(X509Certificate2 certificate, X509Certificate2Collection issuers, string keyPem)
    {
        if (!OpenSslHandshake.IsAvailable)
        {
            throw new CryptographicException(
                "its Ed25519 key needs OpenSSL 1.1.1 or later on Linux; install that, or use a certificate with an ECDSA or RSA key");
        }

        var seed = Ed25519Keys.SeedOf(DocumentIn(keyPem));
        var publicKey = Ed25519Keys.Algorithm.PublicKeyOf(seed);
        if (!publicKey.AsSpan().SequenceEqual(certificate.PublicKey.EncodedKeyValue.RawData))
        {
            throw new CryptographicException("tls: private key does not match public key");
        }

        Certificate = certificate;
        Issuers = issuers;
        Key = OpenSslHandshake.Ed25519Key(seed);
    }

    public X509Certificate2 Certificate { get; }

    public X509Certificate2Collection Issuers { get; }

    public SafeEvpPKeyHandle Key { get; }

    public static bool IsOne(X509Certificate2 certificate) => certificate.PublicKey.Oid.Value == Ed25519Keys.Oid;

    private static byte[] DocumentIn(string pem)
    {
        var found = PemEncoding.Find(pem);
        return pem[found.Label] == "PRIVATE KEY"
            ? Convert.FromBase64String(pem[found.Base64Data])
            : throw new CryptographicException($"the key is a {pem[found.Label]}, not a PRIVATE KEY");
    }
}
