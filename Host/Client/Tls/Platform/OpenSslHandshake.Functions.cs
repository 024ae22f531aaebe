using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace ActorEtcd.Host.Client.Tls.Platform;

/// <summary>OpenSSL's functions, all of which every version 3 has.</summary>
internal static unsafe partial class OpenSslHandshake
{
    [LibraryImport(Crypto, EntryPoint = "CRYPTO_get_ex_new_index")]
    private static partial int NewIndex(
        int kind, nint number, nint argument, delegate* unmanaged[Cdecl]<nint, nint, nint, int, nint, nint, void> made, nint copied, nint freed);

    [LibraryImport(Crypto, EntryPoint = "X509_STORE_CTX_get0_cert")]
    private static partial nint GetCertificate(nint verification);

    [LibraryImport(Crypto, EntryPoint = "X509_STORE_CTX_get0_untrusted")]
    private static partial nint GetSent(nint verification);

    [LibraryImport(Crypto, EntryPoint = "X509_STORE_CTX_set_error")]
    private static partial void SetVerificationError(nint verification, int error);

    [LibraryImport(Crypto, EntryPoint = "OPENSSL_sk_num")]
    private static partial int CountOf(nint stack);

    [LibraryImport(Crypto, EntryPoint = "OPENSSL_sk_value")]
    private static partial nint ValueAt(nint stack, int index);

    [LibraryImport(Crypto, EntryPoint = "EVP_PKEY_new_raw_private_key")]
    private static partial nint NewPrivateKey(int algorithm, nint engine, ReadOnlySpan<byte> key, nuint length);

    [LibraryImport(Ssl, EntryPoint = "SSL_CTX_set_info_callback")]
    private static partial void SetInfoCallback(nint context, delegate* unmanaged[Cdecl]<nint, int, int, void> callback);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_verify")]
    private static partial void SetVerify(nint ssl, int mode, delegate* unmanaged[Cdecl]<int, nint, int> callback);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_options")]
    private static partial ulong SetOptions(nint ssl, ulong options);

    [LibraryImport(Ssl, EntryPoint = "SSL_set_session_id_context")]
    private static partial int SetSessionIdContext(nint ssl, ReadOnlySpan<byte> scope, uint length);

    [LibraryImport(Ssl, EntryPoint = "SSL_certs_clear")]
    private static partial void ClearCertificates(nint ssl);

    [LibraryImport(Ssl, EntryPoint = "SSL_use_certificate")]
    private static partial int UseCertificate(nint ssl, nint certificate);

    [LibraryImport(Ssl, EntryPoint = "SSL_use_PrivateKey")]
    private static partial int UsePrivateKey(nint ssl, SafeEvpPKeyHandle key);

    [LibraryImport(Ssl, EntryPoint = "SSL_ctrl")]
    private static partial nint Control(nint ssl, int command, nint number, nint argument);
}
