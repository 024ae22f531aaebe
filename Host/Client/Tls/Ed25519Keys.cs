using System.Formats.Asn1;
using System.Security.Cryptography;
using ActorEtcd.Host.Client.Tls.Platform;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// Reads keys for Ed25519 signatures (RFC 8032) from the documents that hold them. Those may carry more than the key,
/// as Java writes them.
/// </summary>
internal static class Ed25519Keys
{
    /// <summary>The name of the algorithm in keys and certificates (RFC 8410).</summary>
    public const string Oid = "1.3.101.112";

    /// <summary>The length of a seed, and of a public key.</summary>
    public const int Size = 32;

    private static readonly Lazy<IEd25519> Chosen = new(static () => OpenSslEd25519.TryLoad() ?? new SodiumEd25519());

    /// <summary>OpenSSL comes first, because installers copy the program without the libsodium beside it.</summary>
    public static IEd25519 Algorithm => Chosen.Value;

    /// <summary>Extracts the private key seed from a PKCS 8 document.</summary>
    /// <exception cref="CryptographicException">The document is not an Ed25519 private key.</exception>
    public static byte[] SeedOf(ReadOnlyMemory<byte> document)
    {
        try
        {
            AsnReader key = new AsnReader(document, AsnEncodingRules.DER).ReadSequence();
            key.ReadInteger();
            CheckAlgorithm(key.ReadSequence().ReadObjectIdentifier());
            return CheckSize(new AsnReader(key.ReadOctetString(), AsnEncodingRules.DER).ReadOctetString());
        }
        catch (AsnContentException error)
        {
            throw new CryptographicException("it is not a valid private key", error);
        }
    }

    /// <param name="document">The key as certificates have it (SubjectPublicKeyInfo).</param>
    /// <exception cref="CryptographicException">The document is not an Ed25519 public key.</exception>
    public static byte[] FromPublicKey(ReadOnlyMemory<byte> document)
    {
        try
        {
            AsnReader key = new AsnReader(document, AsnEncodingRules.DER).ReadSequence();
            CheckAlgorithm(key.ReadSequence().ReadObjectIdentifier());
            return CheckSize(key.ReadBitString(out _));
        }
        catch (AsnContentException error)
        {
            throw new CryptographicException("it is not a valid public key", error);
        }
    }

    private static byte[] CheckSize(byte[] key) => key.Length == Size ? key : throw new AsnContentException();

    private static void CheckAlgorithm(string oid)
    {
        if (oid != Oid)
        {
            throw new CryptographicException($"its algorithm is {oid}, not Ed25519 ({Oid})");
        }
    }
}
