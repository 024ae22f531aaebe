using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Loads a member's credentials for another cluster. An empty path means no file.</summary>
/// <param name="setting">What the names of the settings begin with, such as <c>--standby</c>.</param>
internal sealed class CredentialFiles(string setting)
{
    /// <exception cref="ConfigException">A file is missing or invalid.</exception>
    public ClientTls? Tls(string certificate, string key, string roots)
    {
        if ((certificate.Length == 0) != (key.Length == 0))
        {
            throw new ConfigException($"{setting}-cert and {setting}-key must be given together");
        }

        try
        {
            return certificate.Length + roots.Length == 0
                ? null
                : ClientTls.Load(certificate, key, roots, serverName: "", skipsVerification: false, isDefault: true);
        }
        catch (CtlException failure)
        {
            throw new ConfigException(
                $"cannot use {setting}-cacert, {setting}-cert and {setting}-key: {failure.Message}");
        }
    }

    /// <exception cref="ConfigException">The file cannot be read, or only one of the two is given.</exception>
    public SecretFile? Password(string user, string path)
    {
        if ((user.Length == 0) != (path.Length == 0))
        {
            throw new ConfigException($"{setting}-user and {setting}-password-file must be given together");
        }

        try
        {
            return path.Length == 0 ? null : new SecretFile(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"cannot read {setting}-password-file: {FileFailure.Of(failure, path)}");
        }
    }
}
