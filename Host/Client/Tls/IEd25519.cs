namespace ActorEtcd.Host.Client.Tls;

/// <summary>Ed25519 signatures (RFC 8032), which .NET lacks. A seed and a public key have 32 bytes each.</summary>
internal interface IEd25519
{
    byte[] PublicKeyOf(byte[] seed);

    byte[] Sign(byte[] seed, byte[] data);

    bool Verify(byte[] publicKey, byte[] data, byte[] signature);
}
