using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Embedding;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorEtcd.Host.Member.Api;

/// <summary>Reads <c>akka.etcd.endpoints</c> and <c>akka.etcd.remote</c>.</summary>
internal static class RemoteHocon
{
    public const string NeitherIsSet = "there is no store: set akka.etcd.data-directory (EtcdOptions.DataDirectory) to run a node, "
        + "or akka.etcd.endpoints (EtcdOptions.Endpoints) to use a remote cluster";

    public const string BothAreSet = "akka.etcd.data-directory (EtcdOptions.DataDirectory) and akka.etcd.endpoints (EtcdOptions.Endpoints) are both set; "
        + "keep the first to run a node, or the second to use a remote cluster";

    private const string EndpointsKey = "akka.etcd.endpoints (EtcdOptions.Endpoints)";

    /// <param name="etcd">The section <c>akka.etcd</c>, with its defaults.</param>
    /// <returns>Null if no endpoints are set.</returns>
    /// <exception cref="ConfigurationException">A value is invalid; the message names the key.</exception>
    public static RemoteSettings? Read(Akka.Configuration.Config etcd)
    {
        var text = etcd.GetString("endpoints", string.Empty);
        if (string.IsNullOrWhiteSpace(text))
        {
            return etcd.GetValue("endpoints")?.IsArray() == true && etcd.GetStringList("endpoints").Count > 0
                ? throw new ConfigurationException(
                    $"{EndpointsKey} is a list; write the URLs in one string, separated by commas")
                : null;
        }

        if (!string.IsNullOrEmpty(etcd.GetString("data-directory")))
        {
            throw new ConfigurationException(BothAreSet);
        }

        try
        {
            return RemoteSettings.Of(text, OptionsOf(etcd), KeyOf);
        }
        catch (ConfigException invalid)
        {
            throw new ConfigurationException(invalid.Message);
        }
    }

    private static EtcdRemoteOptions OptionsOf(Akka.Configuration.Config etcd)
    {
        var remote = etcd.GetConfig("remote");
        return new()
        {
            CaFile = TextOf("ca-file"),
            CertFile = TextOf("cert-file"),
            KeyFile = TextOf("key-file"),
            User = TextOf("user"),

            // Akka trims even a quoted text, and reads "null" as none.
            Password = TextOf("user").Length > 0 && remote.GetValue("password") is { Values: [HoconLiteral literal] }
                ? HiddenPasswords.Reveal(literal.Value)
                : TextOf("password"),
            ConnectTimeout = EmbeddedSettings.Interval(etcd, "remote.connect-timeout"),
            RequestTimeout = EmbeddedSettings.Interval(etcd, "remote.request-timeout"),
            SyncEndpoints = EmbeddedSettings.Switch(etcd, "remote.sync-endpoints"),
        };

        string TextOf(string key) => HoconText.Of(remote.GetValue(key), $"akka.etcd.remote.{key}");
    }

    private static string KeyOf(string property) => property switch
    {
        nameof(EtcdOptions.Endpoints) => EndpointsKey,
        nameof(EtcdOptions.Remote) => "akka.etcd.remote",
        _ => $"akka.etcd.{OptionsHocon.PropertiesByKey().First(pair => pair.Value == property).Key}",
    };
}
