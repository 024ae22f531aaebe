using System.Text;
using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Configuration;
using Akka.Persistence.Hosting;

#pragma warning disable IDE0130 // Applications import one namespace, the released one.
namespace ActorEtcd.Client;

/// <summary>A snapshot store in the store of the actor system, for Akka.Persistence.Hosting. It has no schema, so it needs no <c>AutoInitialize</c>.</summary>
/// <param name="isDefaultPlugin">Whether actors use it unless they name another one.</param>
/// <param name="identifier">Its name, which is the end of its plug-in id.</param>
public sealed class EtcdSnapshotOptions(bool isDefaultPlugin = true, string identifier = NamedPlugin.DefaultIdentifier) : SnapshotOptions(isDefaultPlugin)
{
    /// <summary>The default plug-in. <c>IOptions</c> needs a constructor without parameters.</summary>
    public EtcdSnapshotOptions()
        : this(isDefaultPlugin: true)
    {
    }

    /// <inheritdoc/>
    public override string Identifier { get; set; } = identifier;

    /// <summary>The prefix of all keys. By default it is <c>/akka/persistence/</c>, followed by any name other than <c>etcd</c> and a slash.</summary>
    public string? Prefix { get; set; }

    /// <inheritdoc/>
    protected override Config InternalDefaultConfig => NamedPlugin.Defaults(EtcdPersistence.SnapshotPluginId, Identifier);

    /// <inheritdoc/>
    protected override StringBuilder Build(StringBuilder sb) => base.Build(NamedPlugin.WithPrefix(sb, Prefix)).WithoutUnsetSerializer();
}
