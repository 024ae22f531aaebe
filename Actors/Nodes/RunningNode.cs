using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Raft.Shell;
using ActorEtcd.Requests;
using ActorEtcd.Store;

namespace ActorEtcd.Nodes;

/// <summary>The shared state and the actors that the node's API uses.</summary>
internal sealed record RunningNode(
    EtcdSettings Settings,
    ViewSource Views,
    ReplicatedSource Replicated,
    RaftStatusHolder Status,
    RequestCounters Counters,
    NodeActors Actors,
    MemoryQuota Memory);
