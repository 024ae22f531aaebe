using System.Text;
using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Configuration;
using Akka.Persistence.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace, the released one.
namespace ActorEtcd.Client;

/// <summary>A journal in the store of the actor system, for Akka.Persistence.Hosting. It has no schema, so it needs no <c>AutoInitialize</c>.</summary>
/// <param name="isDefaultPlugin">Whether actors use it unless they name another one.</param>
/// <param name="identifier">Its name, which is the end of its plug-in id.</param>
public sealed class EtcdJournalOptions(bool isDefaultPlugin = true, string identifier = NamedPlugin.DefaultIdentifier) : JournalOptions(isDefaultPlugin)
{
    /// <summary>The default plug-in. <c>IOptions</c> needs a constructor without parameters.</summary>
    public EtcdJournalOptions()
        : this(isDefaultPlugin: true)
    {
    }

    /// <inheritdoc/>
    public override string Identifier { get; set; } = identifier;

    /// <summary>The prefix of all keys. By default it is <c>/akka/persistence/</c>, followed by any name other than <c>etcd</c> and a slash.</summary>
    public string? Prefix { get; set; }

    /// <summary>The configuration path of this journal's <see cref="EtcdReadJournal"/>.</summary>
    public string QueryPluginId => PersistencePlugins.Named(Identifier).ReadJournal!;

    /// <inheritdoc/>
    protected override Config InternalDefaultConfig => NamedPlugin.Defaults(EtcdPersistence.JournalPluginId, Identifier);

    /// <inheritdoc/>
    protected override StringBuilder Build(StringBuilder sb)
    {
        var provider = EtcdPersistence.DefaultConfiguration().GetString($"{EtcdReadJournal.Identifier}.class");
        var queries = $"{QueryPluginId} {{ class = \"{provider}\", write-plugin = \"{PluginId}\" }}";
        return base.Build(NamedPlugin.WithPrefix(sb, Prefix)).WithoutUnsetSerializer().AppendLine(queries);
    }
}
