using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace ActorEtcd.Host.Client.Tls.Platform;

/// <summary>Ed25519 from the <see cref="OpenSslLibrary"/> that .NET uses.</summary>
internal sealed unsafe class OpenSslEd25519(nint library) : IEd25519
{
    private const int Yes = 1;
    private const int Algorithm = 1087;
    private const int SignatureSize = 64;
    private const string NewPrivateKey = "EVP_PKEY_new_raw_private_key";
    private const string NewPublicKey = "EVP_PKEY_new_raw_public_key";

    /// <returns>Null without OpenSSL, or if it refuses the algorithm, as it may in FIPS mode.</returns>
    public static IEd25519? TryLoad()
    {
        if (OpenSslLibrary.InUse is not { } inUse)
        {
            return null;
        }

        try
        {
            var found = new OpenSslEd25519(inUse.Crypto);
            _ = found.Sign(new byte[Ed25519Keys.Size], [0]);
            return found;
        }
        catch (Exception error) when (error is CryptographicException or EntryPointNotFoundException)
        {
            return null;
        }
    }

    public byte[] PublicKeyOf(byte[] seed) => WithKey(NewPrivateKey, seed, (key, _) =>
    {
        var export = (delegate* unmanaged<nint, byte*, nuint*, int>)Find("EVP_PKEY_get_raw_public_key");
        var publicKey = new byte[Ed25519Keys.Size];
        var length = (nuint)publicKey.Length;
        fixed (byte* output = publicKey)
        {
            Require(export(key, output, &length) == Yes);
        }

        return publicKey;
    });

    public byte[] Sign(byte[] seed, byte[] data) => WithKey(NewPrivateKey, seed, (key, context) =>
    {
        Begin("EVP_DigestSignInit", context, key);
        var sign = (delegate* unmanaged<nint, byte*, nuint*, byte*, nuint, int>)Find("EVP_DigestSign");
        var signature = new byte[SignatureSize];
        var length = (nuint)signature.Length;
        fixed (byte* output = signature, input = data)
        {
            Require(sign(context, output, &length, input, (nuint)data.Length) == Yes);
        }

        return signature;
    });

    public bool Verify(byte[] publicKey, byte[] data, byte[] signature)
        => signature.Length == SignatureSize && WithKey(NewPublicKey, publicKey, (key, context) =>
        {
            Begin("EVP_DigestVerifyInit", context, key);
            var verify = (delegate* unmanaged<nint, byte*, nuint, byte*, nuint, int>)Find("EVP_DigestVerify");
            fixed (byte* claimed = signature, input = data)
            {
                return verify(context, claimed, SignatureSize, input, (nuint)data.Length) == Yes;
            }
        });

    private static void Require(bool hasSucceeded)
    {
        if (!hasSucceeded)
        {
            throw new CryptographicException("OpenSSL rejected the Ed25519 key");
        }
    }

    /// <param name="use">Gets the imported key and a new digest context.</param>
    private T WithKey<T>(string importer, byte[] bytes, Func<nint, nint, T> use)
    {
        var import = (delegate* unmanaged<int, nint, byte*, nuint, nint>)Find(importer);
        nint key;
        fixed (byte* input = bytes)
        {
            key = import(Algorithm, 0, input, (nuint)bytes.Length);
        }

        var context = ((delegate* unmanaged<nint>)Find("EVP_MD_CTX_new"))();
        try
        {
            Require(key != 0 && context != 0);
            return use(key, context);
        }
        finally
        {
            ((delegate* unmanaged<nint, void>)Find("EVP_MD_CTX_free"))(context);
            ((delegate* unmanaged<nint, void>)Find("EVP_PKEY_free"))(key);

            // An error that stays in the thread's queue could be taken for that of its next TLS call.
            ((delegate* unmanaged<void>)Find("ERR_clear_error"))();
        }
    }

    private void Begin(string function, nint context, nint key)
    {
        var begin = (delegate* unmanaged<nint, nint, nint, nint, nint, int>)Find(function);
        Require(begin(context, 0, 0, 0, key) == Yes);
    }

    private nint Find(string function) => NativeLibrary.GetExport(library, function);
}
