using ActorEtcd.Host.Client.Tls;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

/// <summary>Simulates the symlink that Kubernetes swaps to update the files of a Secret.</summary>
internal static class SecretLink
{
    /// <summary>Puts certificate and key, as <c>tls.crt</c> and <c>tls.key</c>, behind the link.</summary>
    public static void Point(string link, TlsFiles files)
    {
        string folder = Directory.CreateDirectory($"{link}-{Guid.NewGuid():N}").FullName;
        File.Copy(files.Certificate, Path.Combine(folder, "tls.crt"));
        File.Copy(files.Key, Path.Combine(folder, "tls.key"));
        File.Delete(link);
        Directory.CreateSymbolicLink(link, folder);
    }
}
