using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>An incarnation table that survives simulated restarts.</summary>
internal sealed class MemoryIncarnationStore(IncarnationTable table) : IIncarnationStore
{
    public IncarnationTable Initial { get; private set; } = table;

    public uint Nonce { get; set; }

    public void Save(IncarnationTable table) => Initial = table;
}
