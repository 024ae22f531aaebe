using ActorEtcd.Host.Member.Transport;
using Akka.Actor;
using Akka.Configuration;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Transport;

/// <summary>The transport class that HOCON names and Akka.Remote creates. The member's identity is in a <see cref="PeerTransportSetup"/>.</summary>
internal sealed class PeerTransport(ActorSystem system, Config config)
    : PeerTransportBase(system, config.WithFallback(PersistenceConfig.Default().GetConfig("akka.remote.etcd")), SetupOf(system))
{
    private static PeerTransportSetup SetupOf(ActorSystem system)
        => system.Settings.Setup.Get<PeerTransportSetup>() is { HasValue: true } given
            ? given.Value
            : throw new ConfigurationException(
                "remove akka.remote.etcd from akka.remote.enabled-transports, because a node has its own remoting; "
                + "to listen for peers, set akka.etcd.initial-cluster or akka.etcd.listen-for-peers");
}
