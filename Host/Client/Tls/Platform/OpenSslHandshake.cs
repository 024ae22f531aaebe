using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Client.Tls.Platform;

/// <summary>
/// Hooks into the OpenSSL handshakes that .NET performs on Linux. .NET 10 verifies certificates only after the handshake, too late to
/// send an alert, and does not support Ed25519 keys. If a hook fails, or OpenSSL 3 is absent, .NET's own verification still applies.
/// </summary>
internal static unsafe partial class OpenSslHandshake
{
    private const string Ssl = "libssl.so.3";
    private const string Crypto = "libcrypto.so.3";
    private const int MajorVersion = 3;

    // Numbers of OpenSSL's headers: ssl.h, crypto.h, x509_vfy.h and obj_mac.h.
    private const int Yes = 1;
    private const int No = 0;
    private const int ContextClass = 1;
    private const int HandshakeStart = 0x10;
    private const int DemandCertificate = 0x03;
    private const ulong NoTicket = 1 << 14;
    private const int AddChainCertificate = 89;
    private const int CertificateExpired = 10;
    private const int CertificateRejected = 28;
    private const int Ed25519Algorithm = 1087;

    private static readonly Lazy<bool> Installed = new(Install);
    private static readonly AsyncLocal<ExpectedHandshake?> Current = new();

    public static bool IsAvailable => Installed.Value;

    /// <summary>Call it only if the hooks are available.</summary>
    /// <param name="seed">The 32 bytes that RFC 8032 calls the private key.</param>
    public static SafeEvpPKeyHandle Ed25519Key(ReadOnlySpan<byte> seed)
    {
        var key = NewPrivateKey(Ed25519Algorithm, engine: 0, seed, (nuint)seed.Length);
#pragma warning disable CA1416 // There is OpenSSL 3 here.
        return key != 0 ? new SafeEvpPKeyHandle(key, ownsHandle: true) : throw new CryptographicException("OpenSSL rejected the Ed25519 key");
#pragma warning restore CA1416
    }

    /// <summary>The next handshake in the caller's execution context; null if there is none, or no OpenSSL 3.</summary>
    public static ExpectedHandshake? Expected
    {
        get => Current.Value;
        set
        {
            if (IsAvailable)
            {
                Current.Value = value;
            }
        }
    }

    // .NET may be configured to use a different OpenSSL than the one found here.
    private static bool Install()
        => Os.IsLinux && NativeLibrary.TryLoad(Ssl, out _) && NativeLibrary.TryLoad(Crypto, out _)
            && SafeEvpPKeyHandle.OpenSslVersion >> 28 == MajorVersion
            && NewIndex(ContextClass, 0, 0, &OnContext, 0, 0) >= 0;

    // Called for every new OpenSSL context, including the host application's, which are left alone. The context is not fully
    // initialized yet, so only a field is set.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnContext(nint context, nint value, nint data, int index, nint number, nint argument)
    {
        try
        {
            if (Current.Value is not null)
            {
                SetInfoCallback(context, &OnProgress);
            }
        }
        catch (Exception)
        {
            // An exception must never cross OpenSSL, which would abort the process. .NET's verification still applies.
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnProgress(nint ssl, int at, int result)
    {
        try
        {
            if (at == HandshakeStart && Current.Value is { HasBegun: false } handshake)
            {
                handshake.HasBegun = true;
                Begin(ssl, handshake);
            }
        }
        catch (Exception)
        {
        }
    }

    private static void Begin(nint ssl, ExpectedHandshake handshake)
    {
        if (handshake.Others is not null)
        {
            SetVerify(ssl, DemandCertificate, &OnCertificate);
        }

        if (handshake.ForbidsResumption)
        {
            ForbidResumption(ssl);
        }

        if (handshake.Certificate is { } shown)
        {
            ClearCertificates(ssl);
            _ = UseCertificate(ssl, shown.Certificate.Handle);
            UsePrivateKey(ssl, shown.Key);
            foreach (var issuer in shown.Issuers)
            {
                Control(ssl, AddChainCertificate, 1, issuer.Handle);
            }

            GC.KeepAlive(shown);
        }
    }

    private static void ForbidResumption(nint ssl)
    {
        // A ticket is then only a key of the session cache. TLS 1.3 must still send one: it carries the ACK of the
        // client's last handshake message, for which a client without TCP_NODELAY would wait 40 ms.
        _ = SetOptions(ssl, NoTicket);

        // A server that verifies clients neither caches nor resumes a session without an id context. The sessions of
        // another listener with the same certificate, and so the same cache, have one, and do not match.
        _ = SetSessionIdContext(ssl, ""u8, length: 0);
    }

    // Called for each certificate in the chain; the decision is made at the leaf. OpenSSL's own verdict is ignored because it does not
    // know our CAs.
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnCertificate(int isFine, nint verification)
    {
        try
        {
            using var presented = new X509Certificate2(GetCertificate(verification));
            if (Current.Value is { } handshake && !handshake.HasAccepted(presented) && !IsAcceptable(presented, verification, handshake))
            {
                // This chooses the alert, by which the other side tells a wrong clock from a revoked key.
                var isAboutDates = handshake.ReportsDates && TlsFailure.IsAboutDates(handshake.Refusal?.Message ?? "");
                SetVerificationError(verification, isAboutDates ? CertificateExpired : CertificateRejected);
                return No;
            }
        }
        catch (Exception)
        {
        }

        return Yes;
    }

    private static bool IsAcceptable(X509Certificate2 presented, nint verification, ExpectedHandshake handshake)
    {
        var sent = new X509Certificate2Collection();
        try
        {
            var all = GetSent(verification);
            for (var i = 0; i < CountOf(all); i++)
            {
                sent.Add(new X509Certificate2(ValueAt(all, i)));
            }

            return handshake.Accepts(presented, sent);
        }
        finally
        {
            foreach (var certificate in sent)
            {
                certificate.Dispose();
            }
        }
    }
}
