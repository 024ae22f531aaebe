using ActorEtcd.Raft;

namespace ActorEtcd.Client;

/// <summary>Raft's verdicts on this member. The node's own methods wait out an outage, because the member uses them to catch up.</summary>
public sealed partial class EtcdNode
{
    internal DiskHealth Disk => _running.Status.Disk;

    /// <inheritdoc cref="RaftStatusHolder.MovesFor"/>
    internal long MovesFor(MoveReason reason) => _running.Status.MovesFor(reason);
}
