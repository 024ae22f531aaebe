using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>A certificate in the folder of <c>init</c>.</summary>
internal sealed record CertificateFile(
    string Location, string Pem, string Serial, string Issuer, Holder Holder, string[] Hosts, string PublicKey)
{
    public string Folder => Path.GetDirectoryName(Location)!;

    /// <summary>Such as <c>peer</c>, for <c>peer.pem</c> and <c>peer-key.pem</c>.</summary>
    public string Kind => Path.GetFileNameWithoutExtension(Location);

    public bool IsAuthority => Issuer == $"CN={Holder.Name}";

    public static CertificateFile Of(X509Certificate2 one, string location)
    {
        var addresses = CertificateNames.Addresses(one).Select(static address => address.ToString());
        string[] hosts = [.. CertificateNames.DnsNames(one), .. addresses];
        var (holder, key) = (Holder.Of(one.SubjectName), one.GetPublicKeyString());
        return new(location, one.ExportCertificatePem(), one.SerialNumber, one.Issuer, holder, hosts, key);
    }

    public static CertificateFile Read(string path)
    {
        try
        {
            using var one = X509Certificate2.CreateFromPem(File.ReadAllText(path));
            return Of(one, path);
        }
        catch (CryptographicException)
        {
            throw new ConfigException($"{path} holds no certificate; put it back from your copy of the folder");
        }
    }
}
