using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>Reads the files that TLS flags name. Every failure is one line with the file's name.</summary>
internal static class CertificateFiles
{
    /// <exception cref="ConfigException">A file is missing, unreadable, or does not hold a certificate with its key.</exception>
    public static OwnCertificate ReadCertificate(string certificatePath, string keyPath)
    {
        try
        {
            return new OwnCertificate(File.ReadAllText(certificatePath), File.ReadAllText(keyPath));
        }
        catch (Exception error) when (IsFault(error))
        {
            throw new ConfigException($"cannot use the certificate {certificatePath} with the key {keyPath}: {error.Message}");
        }
    }

    /// <exception cref="ConfigException">The file is missing, unreadable, or holds no certificate.</exception>
    public static X509Certificate2Collection ReadAuthorities(string path)
    {
        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPemFile(path);
            return authorities.Count > 0 ? authorities : throw new CryptographicException("it contains no PEM certificate");
        }
        catch (Exception error) when (IsFault(error))
        {
            throw new ConfigException($"cannot use the CA certificates in {path}: {error.Message}");
        }
    }

    /// <exception cref="ConfigException">The file is missing, unreadable, or not a revocation list.</exception>
    public static RevocationLists ReadRevoked(string path)
    {
        try
        {
            return new RevocationLists(File.ReadAllBytes(path));
        }
        catch (Exception error) when (IsFault(error) || error is AsnContentException)
        {
            throw new ConfigException($"cannot use the revocation list {path}: {error.Message}");
        }
    }

    private static bool IsFault(Exception error)
        => error is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException or FormatException;
}
