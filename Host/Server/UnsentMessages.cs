using ActorEtcd.Client;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Observability.Instruments;
using ActorEtcd.Raft;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Host.Server;

/// <summary>Counts the Raft messages that the transport dropped or Akka.Remote sent to dead letters.</summary>
internal sealed class UnsentMessages(ExtendedActorSystem system, EtcdNode node, PeerMetrics peers) : MinimalActorRef
{
    private static readonly ActorPath Name = new RootActorPath(Address.AllSystems) / "unsent-messages";

    public override ActorPath Path => Name;

    public override IActorRefProvider Provider => system.Provider;

    protected override void TellInternal(object message, IActorRef sender)
    {
        var to = message switch
        {
            RaftMessageDropped dropped => dropped.To,
            SuppressedDeadLetter { Message: PeerMessage unsent } => unsent.To,
            _ => MemberId.None,
        };
        if (to != node.Settings.Raft.Id && node.Members.Members.ContainsKey(to))
        {
            peers.SendFailed(to);
        }
    }
}
