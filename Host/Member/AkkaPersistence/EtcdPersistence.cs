using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>An Akka.Persistence journal and snapshot store in the store of the actor system, embedded or remote.</summary>
public static class EtcdPersistence
{
    /// <summary>The configuration path of the journal.</summary>
    public const string JournalPluginId = "akka.persistence.journal.etcd";

    /// <summary>The configuration path of the snapshot store.</summary>
    public const string SnapshotPluginId = "akka.persistence.snapshot-store.etcd";

    private const string ResourceName = "ActorEtcd.plugin.conf";

    private static readonly string[] StoreKeys = ["akka.etcd.data-directory", "akka.etcd.endpoints"];

    /// <summary>The defaults of the journal, the snapshot store and the read journal. Without Akka.Hosting, add them as a fallback.</summary>
    public static Config DefaultConfiguration()
    {
        using var reader = new StreamReader(typeof(EtcdPersistence).Assembly.GetManifestResourceStream(ResourceName)!);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }

    /// <summary>
    /// Stores the events and snapshots of persistent actors in the store that <c>WithEtcd</c> configures, and adds
    /// <see cref="EtcdReadJournal"/>. The actor system fails to start if there is no store or a setting is invalid.
    /// </summary>
    public static AkkaConfigurationBuilder WithEtcdPersistence(this AkkaConfigurationBuilder builder, Action<EtcdPersistenceOptions>? configure = null)
    {
        var options = new EtcdPersistenceOptions();
        configure?.Invoke(options);
        if (options.ToHocon() is { Length: > 0 } hocon)
        {
            AdapterBindings.Merge(builder, JournalPluginId, () => builder.AddHocon(hocon, HoconAddMode.Prepend));
        }

        return builder.AddHocon(DefaultConfiguration(), HoconAddMode.Append).StartActors(static (system, _) => Check(system));
    }

    private static void Check(ActorSystem system)
    {
        var config = system.Settings.Config;
        if (!StoreKeys.Any(key => config.GetString(key, string.Empty) is { Length: > 0 }))
        {
            throw new ConfigurationException($"{nameof(WithEtcdPersistence)} needs a store: call WithEtcd, or set {string.Join(" or ", StoreKeys)}");
        }

        PluginSettings.Read(system, JournalPluginId);
        PluginSettings.Read(system, SnapshotPluginId);
    }
}
