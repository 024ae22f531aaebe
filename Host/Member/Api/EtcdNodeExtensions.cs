using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Nodes;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Api;

internal static class EtcdNodeExtensions
{
    extension(EtcdNode)
    {
        /// <summary>Starts the actors of a node, below <c>/user/etcd</c>.</summary>
        /// <param name="system">The actor system that hosts the node.</param>
        /// <param name="settings">The node's settings.</param>
        /// <param name="started">Completed when the node is ready, or failed with the reason.</param>
        /// <returns>The root actor. Stopping it stops the node.</returns>
        internal static IActorRef Start(ActorSystem system, EtcdSettings settings, Pending<EtcdNode> started)
            => system.ActorOf(EtcdActor.Props(settings, new NodeStarter(started, Etcd.HostedIn(system).Serve)), EtcdActor.Name);
    }
}
