namespace ActorEtcd.Raft.Health;

/// <summary>In what a successor is better than the leader; see <see cref="Placement"/>.</summary>
internal enum MoveReason
{
    Links,
    Disk,
    Priority,
}
