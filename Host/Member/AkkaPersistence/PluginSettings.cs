using ActorEtcd.Client;
using Akka.Configuration;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The section of the journal or the snapshot store; <c>hocon/plugin.conf</c> documents each key.</summary>
internal sealed record PluginSettings(KeyLayout Keys, int RequestBytesMax, int OpsMax, TimeSpan Timeout)
{
    /// <summary>An upper bound of what an operation adds to a request, besides its key and value.</summary>
    public const int OpBytes = 32;

    /// <exception cref="ConfigurationException">A value is out of its range; the message names the key.</exception>
    public static PluginSettings Read(Akka.Configuration.Config section)
    {
        section = section.WithFallback(EtcdPersistence.DefaultConfiguration().GetConfig(EtcdPersistence.JournalPluginId));
        return new PluginSettings(
            section.GetString("prefix") is { Length: > 0 } prefix ? new KeyLayout(prefix) : throw Wrong("prefix", "a key prefix such as /shop/"),
            section.GetByteSize("request-bytes-max") is { } bytes and >= 4096 and <= 8 << 20 ? (int)bytes : throw Wrong("request-bytes-max", "4KiB to 8MiB"),
            section.GetInt("txn-ops-max") is var ops and >= 8 ? ops : throw Wrong("txn-ops-max", "at least 8"),
            section.GetTimeSpan("timeout") is { Ticks: > 0, TotalDays: <= 1 } timeout ? timeout : throw Wrong("timeout", "a time above zero, at most a day"));
    }

    private static ConfigurationException Wrong(string key, string expected)
        => new($"akka.persistence: {key} of the etcd plug-in is out of range, expected {expected}");
}
