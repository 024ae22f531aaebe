using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Embedding;
using Akka.Actor;
using Akka.Configuration;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Transport;

/// <summary>The transport class that HOCON names and Akka.Remote creates. The member's identity is in a <see cref="PeerTransportSetup"/>.</summary>
internal sealed class PeerTransport(ActorSystem system, Config config)
    : PeerTransportBase(system, config.WithFallback(PersistenceConfig.Default().GetConfig("akka.remote.etcd")), SetupOf(system))
{
    private static PeerTransportSetup SetupOf(ActorSystem system)
    {
        if (system.Settings.Setup.Get<PeerTransportSetup>() is { HasValue: true } given)
        {
            return given.Value;
        }

        // HOCON written for release 0.2.0 lists the transport in the application's system. There it has an address, but no connections.
        var start = EmbeddedMember.Get(system).Runtime.Start;
        return new PeerTransportSetup { Self = start.Self, ClusterId = start.ClusterId, Peers = new PeerBook(MemberTable.Of(start.ClusterId, [])), Listen = [] };
    }
}
