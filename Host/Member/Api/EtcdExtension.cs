using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Compatibility;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting.Clustering;
using ActorEtcd.Host.Member.Hosting.Injection;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Embedding;
using Akka.Actor;
using Akka.Configuration;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// Creates the <see cref="Etcd"/> extension: an embedded node if <c>akka.etcd.data-directory</c> is set, or a client if
/// <c>akka.etcd.endpoints</c> is. List it under <c>akka.extensions</c> to start with the actor system.
/// </summary>
public sealed class EtcdExtension : IExtensionId
{
    private const string ExtensionsKey = "akka.extensions";

    static EtcdExtension() => AppDomain.CurrentDomain.AssemblyResolve += FormerAssemblyName.Resolve;

    Type IExtensionId.ExtensionType => typeof(ActorSystemEtcd);

    object IExtensionId.Apply(ActorSystem system) => ActorSystemEtcd.Of(system);

    object IExtensionId.Get(ActorSystem system) => system.GetExtension(this);

    object IExtensionId.CreateExtension(ExtendedActorSystem system)
    {
        RemovedKeys.Refuse(system.Settings.Config);
        ClusteringExtension.Check(system);
        IgnoredOptions.Check(system);
        var config = EmbeddedSettings.SectionOf(system.Settings.Config);
        var remote = RemoteHocon.Read(config);
        var etcd = new ActorSystemEtcd(system);
        if (remote is not null)
        {
            AddDefaults(system, isEmbedded: false);
            etcd.Connect(remote);
        }
        else if (EmbeddedSettings.Text(config, "data-directory").Length > 0)
        {
            AddDefaults(system, isEmbedded: true);
            var backend = etcd.Embed();
            backend.Start(new EmbeddedNode(system, backend.Expect, backend.Serve));
        }
        else if (IsListed(system.Settings.Config))
        {
            throw new ConfigurationException(RemoteHocon.NeitherIsSet);
        }

        return etcd;
    }

    private static void AddDefaults(ExtendedActorSystem system, bool isEmbedded)
    {
        system.Settings.InjectTopLevelFallback(EtcdConfig.Default());
        FormerSerializers.AddTo(system, isEmbedded && EmbeddedSettings.HasTransport(system.Settings.Config));
    }

    // A server creates the extension without either setting, and hosts the node itself.
    private static bool IsListed(Config config)
        => config.GetStringList(ExtensionsKey, []).Any(static name => name.Split(',')[0].Trim() == typeof(EtcdExtension).FullName);
}
