using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.Embedding;
using Akka.Actor;
using Akka.Configuration;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Transport;

/// <summary>
/// The transport class that HOCON names and Akka.Remote creates. A server passes its identity in a <see cref="PeerTransportSetup"/>.
/// In an application, remoting starts before any extension, so this class opens the embedded member.
/// </summary>
internal sealed class PeerTransport(ActorSystem system, Config config)
    : PeerTransportBase(system, config.WithFallback(DefaultsOf(system).GetConfig("akka.remote.etcd")), SetupOf(system))
{
    private static Config DefaultsOf(ActorSystem system)
        => system.Settings.Setup.Get<PeerTransportSetup>().HasValue ? PersistenceConfig.Default() : EmbeddedMember.Get(system).Defaults;

    private static PeerTransportSetup SetupOf(ActorSystem system)
        => system.Settings.Setup.Get<PeerTransportSetup>() is { HasValue: true } given
            ? given.Value
            : EmbeddedMember.Get(system).Transport ?? MemberTransport.SetupOf(EmbeddedMember.Get(system).Runtime);
}
