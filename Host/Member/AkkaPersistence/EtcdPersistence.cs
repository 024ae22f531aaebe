using System.Runtime.CompilerServices;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Host.Member.AkkaPersistence.Copying;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;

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
        return builder.WithEtcdPersistence(options);
    }

    /// <summary>Like the overload with a callback, for existing options, such as those of <c>IOptions</c>.</summary>
    [OverloadResolutionPriority(-1)] // A literal null must still mean "no callback".
    public static AkkaConfigurationBuilder WithEtcdPersistence(
        this AkkaConfigurationBuilder builder, EtcdPersistenceOptions options)
    {
        if (options.ToHocon() is { Length: > 0 } hocon)
        {
            AdapterBindings.Merge(builder, JournalPluginId, () => builder.AddHocon(hocon, HoconAddMode.Prepend));
        }

        return builder.AddHocon(DefaultConfiguration(), HoconAddMode.Append).StartActors(static (system, _) => Check(system, JournalPluginId, SnapshotPluginId));
    }

    /// <summary>
    /// Adds a journal with its read journal, and a snapshot store. Unlike <c>WithJournalAndSnapshot</c>, which takes the same options, it
    /// keeps the event adapters of earlier calls, and fails the start of the actor system if a setting is invalid.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="journal">The journal. Call this method once for each name.</param>
    /// <param name="snapshots">The snapshot store, or null for none.</param>
    /// <param name="configureJournal">Adds event adapters and health checks.</param>
    /// <param name="configureSnapshots">Adds health checks.</param>
    public static AkkaConfigurationBuilder WithEtcdPersistence(
        this AkkaConfigurationBuilder builder,
        EtcdJournalOptions journal,
        EtcdSnapshotOptions? snapshots,
        Action<AkkaPersistenceJournalBuilder>? configureJournal = null,
        Action<AkkaPersistenceSnapshotBuilder>? configureSnapshots = null)
    {
        var (journalId, snapshotId) = (journal.PluginId, snapshots?.PluginId);
        AdapterBindings.Merge(builder, journalId, () => builder.WithJournal(journal, configureJournal));
        return (snapshots is null ? builder : builder.WithSnapshot(snapshots, configureSnapshots)).StartActors((system, _) => Check(system, journalId, snapshotId));
    }

    /// <summary>
    /// Copies events, tags, snapshots and highest sequence numbers between any two plug-ins, and then compares them. No actor may use
    /// either meanwhile. An interrupted copy can be repeated.
    /// </summary>
    /// <returns>What was compared and found equal.</returns>
    /// <exception cref="ArgumentException">The options cannot give a complete copy.</exception>
    /// <exception cref="InvalidOperationException">The target has other data, a plug-in has failed, or the comparison found a difference.</exception>
    public static Task<JournalCopyProgress> CopyAsync(ActorSystem system, JournalCopyOptions options, CancellationToken cancellationToken = default)
        => new JournalCopy(system, options, cancellationToken).RunAsync();

    /// <summary>Deletes the events, tags, snapshots and highest sequence number of a persistence id. Stop its actor first.</summary>
    /// <param name="system">The actor system.</param>
    /// <param name="persistenceId">The id. It need not exist.</param>
    /// <param name="plugins">The journal and the snapshot store; if null, the default plug-ins of the actor system.</param>
    /// <param name="cancellationToken">Ends the purge, which must then be repeated.</param>
    /// <exception cref="ArgumentException">A plug-in is not one of ActorEtcd.</exception>
    /// <exception cref="InvalidOperationException">The actor wrote meanwhile.</exception>
    /// <exception cref="EtcdException">The store has refused the purge, as it does during a NOSPACE alarm.</exception>
    public static Task PurgeAsync(ActorSystem system, string persistenceId, PersistencePlugins? plugins = null, CancellationToken cancellationToken = default)
    {
        plugins ??= new PersistencePlugins(DefaultOf("journal"), DefaultOf("snapshot-store"), readJournal: null);
        var snapshots = plugins.SnapshotStore is { } store ? SettingsOf(store).Keys : null;
        return new EventLog(new PluginStore(system, SettingsOf(plugins.Journal))).PurgeAsync(persistenceId, snapshots, cancellationToken);

        string DefaultOf(string kind) => system.Settings.Config.GetString($"akka.persistence.{kind}.plugin") is { Length: > 0 } pluginId && PluginSettings.IsOurs(system, pluginId)
            ? pluginId
            : throw new ArgumentException($"akka.persistence.{kind}.plugin does not name a plug-in of ActorEtcd; pass the plug-ins that the actor uses", nameof(plugins));

        PluginSettings SettingsOf(string pluginId) => PluginSettings.IsOurs(system, pluginId)
            ? PluginSettings.Read(system, pluginId)
            : throw new ArgumentException($"{pluginId} is not a plug-in of ActorEtcd in this actor system", nameof(plugins));
    }

    private static void Check(ActorSystem system, string journalId, string? snapshotId)
    {
        if (!EtcdHosting.HasStore(system.Settings.Config))
        {
            throw new ConfigurationException($"{nameof(WithEtcdPersistence)} needs a store: call WithEtcd, or set akka.etcd.data-directory or akka.etcd.endpoints");
        }

        PluginSettings.Read(system, journalId);
        StandardSettings.Check(system, journalId, "akka.persistence.journal-plugin-fallback");
        if (snapshotId is not null)
        {
            PluginSettings.Read(system, snapshotId);
            StandardSettings.Check(system, snapshotId, "akka.persistence.snapshot-store-plugin-fallback");
        }
    }
}
