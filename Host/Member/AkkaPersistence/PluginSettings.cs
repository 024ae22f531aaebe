using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The section of the journal or the snapshot store; <c>hocon/plugin.conf</c> documents each key.</summary>
internal sealed record PluginSettings(KeyLayout Keys, int RequestBytesMax, int OpsMax, TimeSpan Timeout)
{
    /// <summary>An upper bound of what an operation adds to a request, besides its key and value.</summary>
    public const int OpBytes = 32;

    /// <summary>The name of the serializer for types without a binding; null for that of the actor system.</summary>
    public string? Serializer { get; init; }

    public int ReservePercent { get; init; }

    /// <summary>The quota of a cluster that reports none.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>Reads a section without Akka's fallback for plug-ins, whose serializer would override the application's default.</summary>
    /// <exception cref="ConfigurationException">A value is out of its range; the message names the key.</exception>
    public static PluginSettings Read(ActorSystem system, string pluginId)
    {
        Trimming.Refuse("the persistence plug-in");
        var section = system.Settings.Config.GetConfig(pluginId).WithFallback(EtcdPersistence.DefaultConfiguration().GetConfig(EtcdPersistence.JournalPluginId));
        return new PluginSettings(
            section.GetString("prefix") is { Length: > 0 } prefix ? new KeyLayout(prefix) : throw Wrong("prefix", "a key prefix such as /shop/"),
            section.GetByteSize("request-bytes-max") is { } bytes and >= 4096 and <= 8 << 20 ? (int)bytes : throw Wrong("request-bytes-max", "4KiB to 8MiB"),
            section.GetInt("txn-ops-max") is var ops and >= 8 ? ops : throw Wrong("txn-ops-max", "at least 8"),
            section.GetTimeSpan("timeout") is { Ticks: > 0, TotalDays: <= 1 } timeout ? timeout : throw Wrong("timeout", "a time above zero, at most a day"))
        {
            Serializer = section.GetString("serializer") is not { Length: > 0 } name ? null
                : HasSerializer(system, name) ? name : throw Wrong("serializer", "a name in akka.actor.serializers"),
            ReservePercent = section.GetInt("quota-reserve-percent") is var percent and >= 0 and <= 90 ? percent : throw Wrong("quota-reserve-percent", "0 to 90"),
            QuotaBytes = section.GetByteSize("cluster-quota-bytes") is { } quota and > 0 ? quota : long.MaxValue / 2,
        };

        ConfigurationException Wrong(string key, string expected) => new($"{pluginId}.{key} is invalid, expected {expected}");
    }

    /// <summary>Whether a plug-in id names this journal, snapshot store or read journal.</summary>
    public static bool IsOurs(ActorSystem system, string pluginId)
        => system.Settings.Config.GetString($"{pluginId}.class", string.Empty).StartsWith("ActorEtcd.Plugin.", StringComparison.Ordinal);

    // Akka silently uses the default serializer in place of an unknown one.
    private static bool HasSerializer(ActorSystem system, string name)
        => system.Settings.Config.GetConfig("akka.actor.serializers").AsEnumerable().Any(pair => pair.Key == name)
            || (system.Settings.Setup.Get<SerializationSetup>() is { HasValue: true, Value: var setup }
                && setup.CreateSerializers((ExtendedActorSystem)system).Any(details => details.Alias == name));
}
