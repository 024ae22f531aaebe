using NSec.Cryptography;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>Ed25519 from libsodium, for systems without an OpenSSL that offers it.</summary>
internal sealed class SodiumEd25519 : IEd25519
{
    // This loads libsodium, so a member without it fails at its start, and not at the first token.
    private readonly Ed25519 _algorithm = SignatureAlgorithm.Ed25519;

    public byte[] PublicKeyOf(byte[] seed)
    {
        using var key = Import(seed);
        return key.PublicKey.Export(KeyBlobFormat.RawPublicKey);
    }

    public byte[] Sign(byte[] seed, byte[] data)
    {
        using var key = Import(seed);
        return _algorithm.Sign(key, data);
    }

    public bool Verify(byte[] publicKey, byte[] data, byte[] signature)
        => _algorithm.Verify(PublicKey.Import(_algorithm, publicKey, KeyBlobFormat.RawPublicKey), data, signature);

    private Key Import(byte[] seed) => Key.Import(_algorithm, seed, KeyBlobFormat.RawPrivateKey);
}
