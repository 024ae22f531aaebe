using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using ActorEtcd.Nodes;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>Completes a task with the outcome of a node's start.</summary>
internal sealed class NodeStarter(Pending<EtcdNode> started, Action<EtcdNode>? onStarted = null) : INodeStarter
{
    public void Started(RunningNode node)
    {
        var served = new EtcdNode(node);
        onStarted?.Invoke(served);
        started.TryComplete(served);
    }

    public bool NotStarted(string reason, bool isCorruption) => started.TryFail(new NodeFailedException(reason) { IsCorruption = isCorruption });
}
