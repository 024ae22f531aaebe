namespace ActorEtcd.Raft;

/// <summary>The verdict of the <see cref="DiskWatch"/>, for operators.</summary>
internal enum DiskHealth
{
    Healthy,
    Slow,
    Stalled,
}
