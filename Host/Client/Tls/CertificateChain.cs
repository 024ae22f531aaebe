using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// Verifies a certificate chain. As in Go's x509, every certificate in the CA file is a trust anchor, even an intermediate; .NET alone
/// would require a root.
/// </summary>
internal static class CertificateChain
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private const string AnyUsage = "2.5.29.37.0";
    private const string WrongUsage = "certificate specifies an incompatible key usage";

    // Errors that are ignored above the trust anchor. .NET reports them on the last element.
    private const X509ChainStatusFlags Untrusted = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>The certificates from the presented one to the one that is trusted.</summary>
    /// <param name="sent">The intermediate certificates that the peer sent.</param>
    /// <param name="authorities">Null for those of the machine.</param>
    /// <exception cref="TlsRefusedException">There is no chain to a trusted CA, or a certificate in it is invalid.</exception>
    public static IReadOnlyList<X509Certificate2> Verify(
        X509Certificate2 presented, X509Certificate2Collection sent, X509Certificate2Collection? authorities, CertificateUse use)
    {
        CheckTime(presented);
        using var chain = new X509Chain();
        chain.ChainPolicy = PolicyFor(authorities);
        chain.ChainPolicy.ExtraStore.AddRange(sent);
        var isComplete = chain.Build(presented);
        var all = chain.ChainElements.ToArray();
        var trusted = isComplete ? all.Length - 1 : Array.FindIndex(all, element => IsTrusted(element.Certificate, authorities));
        if (trusted < 0)
        {
            throw Refused($"certificate signed by unknown authority ({presented.Subject})");
        }

        var used = all[..(trusted + 1)];
        foreach (var element in used)
        {
            CheckTime(element.Certificate);
            var faults = element.ChainElementStatus.Where(static status => (status.Status & ~Untrusted) != 0).ToArray();
            if (faults.Length > 0)
            {
                throw Refused(TextOf(faults));
            }

            if (!Allows(element.Certificate, use))
            {
                throw Refused(WrongUsage);
            }
        }

        // The trusted certificate's own signature proves nothing, so old roots stay usable.
        if (used[..^1].FirstOrDefault(static one => CertificateSignature.IsForgeable(one.Certificate)) is { } weak)
        {
            var name = weak.Certificate.Subject;
            throw Refused($"insecure algorithm: {name} is signed with MD5 or SHA-1; issue it again with SHA-256");
        }

        return [.. used.Select(static element => element.Certificate)];
    }

    /// <summary>Why no CA could make the certificate acceptable now; null if one could.</summary>
    public static string? FaultOf(X509Certificate2 certificate, CertificateUse use)
    {
        try
        {
            CheckTime(certificate);
            return Allows(certificate, use) ? null : WrongUsage;
        }
        catch (TlsRefusedException refusal)
        {
            return refusal.Message;
        }
    }

    /// <summary>No downloads: the peer must send its intermediates.</summary>
    public static X509ChainPolicy PolicyFor(X509Certificate2Collection? authorities)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (authorities is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(authorities);
        }

        return policy;
    }

    // X509Chain's own check refuses the usage "any", which Go accepts at every level of a chain.
    private static bool Allows(X509Certificate2 certificate, CertificateUse use)
    {
        var wanted = use == CertificateUse.Client ? ClientAuthentication : ServerAuthentication;
        try
        {
            return certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
                .All(extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(usage => usage.Value == wanted || usage.Value == AnyUsage));
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    // On Linux the machine's trusted certificates that are no roots stand in a store of their own.
    private static bool IsTrusted(X509Certificate2 certificate, X509Certificate2Collection? authorities)
    {
        if (authorities is not null)
        {
            return authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
        }

        if (!Os.IsLinux)
        {
            return false;
        }

        using var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.LocalMachine);
        store.Open(OpenFlags.ReadOnly);
        return store.Certificates.Contains(certificate);
    }

    private static void CheckTime(X509Certificate2 certificate)
    {
        var now = DateTime.UtcNow;
        var (from, to) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        if (now < from || now > to)
        {
            throw Refused(
                $"certificate has expired or is not yet valid ({certificate.Subject}): current time {TextOf(now)} is {(now < from ? $"before {TextOf(from)}" : $"after {TextOf(to)}")}");
        }
    }

    private static string TextOf(X509ChainStatus[] faults)
        => faults.Any(static fault => fault.Status == X509ChainStatusFlags.NotValidForUsage) ? WrongUsage
            : faults.Any(static fault => fault.Status == X509ChainStatusFlags.NotSignatureValid) ? "certificate signed by unknown authority (the signature does not match the issuer's key)"
            : string.Join("; ", faults.Select(static fault => fault.StatusInformation.Trim()));

    private static string TextOf(DateTime time) => time.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    private static TlsRefusedException Refused(string reason) => new($"tls: failed to verify certificate: x509: {reason}");
}
