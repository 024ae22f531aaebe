using System.Formats.Asn1;
using System.Security.Cryptography;
using NSec.Cryptography;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// Reads keys for Ed25519 signatures (RFC 8032) from the documents that hold them. The library's own reader refuses documents that
/// carry more than the key, as Java writes them.
/// </summary>
internal static class Ed25519Keys
{
    /// <summary>The name of the algorithm in keys and certificates (RFC 8410).</summary>
    public const string Oid = "1.3.101.112";

    /// <param name="document">The key as PKCS 8 has it: a number inside an octet string inside the document's octet string.</param>
    /// <exception cref="CryptographicException">The document is not an Ed25519 private key.</exception>
    public static Key FromPrivateKey(ReadOnlyMemory<byte> document)
    {
        try
        {
            return Key.Import(SignatureAlgorithm.Ed25519, SeedOf(document), KeyBlobFormat.RawPrivateKey);
        }
        catch (FormatException error)
        {
            throw NoPrivateKey(error);
        }
    }

    /// <summary>Extracts the private key seed from a PKCS 8 document.</summary>
    /// <exception cref="CryptographicException">The document is not an Ed25519 private key.</exception>
    public static byte[] SeedOf(ReadOnlyMemory<byte> document)
    {
        try
        {
            AsnReader key = new AsnReader(document, AsnEncodingRules.DER).ReadSequence();
            key.ReadInteger();
            CheckAlgorithm(key.ReadSequence().ReadObjectIdentifier());
            return new AsnReader(key.ReadOctetString(), AsnEncodingRules.DER).ReadOctetString();
        }
        catch (AsnContentException error)
        {
            throw NoPrivateKey(error);
        }
    }

    /// <param name="document">The key as certificates have it (SubjectPublicKeyInfo).</param>
    /// <exception cref="CryptographicException">The document is not an Ed25519 public key.</exception>
    public static PublicKey FromPublicKey(ReadOnlyMemory<byte> document)
    {
        try
        {
            AsnReader key = new AsnReader(document, AsnEncodingRules.DER).ReadSequence();
            CheckAlgorithm(key.ReadSequence().ReadObjectIdentifier());
            return PublicKey.Import(SignatureAlgorithm.Ed25519, key.ReadBitString(out _), KeyBlobFormat.RawPublicKey);
        }
        catch (Exception error) when (error is AsnContentException or FormatException)
        {
            throw new CryptographicException("it is not a valid public key", error);
        }
    }

    private static CryptographicException NoPrivateKey(Exception cause) => new("it is not a valid private key", cause);

    private static void CheckAlgorithm(string oid)
    {
        if (oid != Oid)
        {
            throw new CryptographicException($"its algorithm is {oid}, not Ed25519 ({Oid})");
        }
    }
}
