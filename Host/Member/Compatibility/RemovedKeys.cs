using Akka.Configuration;

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>HOCON keys that no longer exist. Ignoring one would put a limit or a class back to its default.</summary>
internal static class RemovedKeys
{
    private static readonly (string Key, string Advice)[] All =
    [
        ("akka.etcd.embedded-class", "remove it"),
        ("akka.etcd.client-doors-class", "remove it"),
        ("akka.etcd.security-class", "remove it"),
        ("akka.etcd.gateway", "rename it to request-batcher"),
        ("akka.remote.etcd.greet-within", "rename it to handshake-timeout"),
        ("akka.remote.etcd.greetings-max", "rename it to handshakes-max"),
    ];

    /// <exception cref="ConfigurationException">The configuration has one of the keys.</exception>
    public static void Refuse(Akka.Configuration.Config config)
    {
        foreach (var (key, advice) in All)
        {
            if (config.HasPath(key))
            {
                throw new ConfigurationException($"{key} is not a setting; {advice}");
            }
        }
    }
}
