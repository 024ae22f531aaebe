namespace ActorEtcd.Raft.Health;

/// <summary>The verdict of the <see cref="DiskMonitor"/>, for operators.</summary>
internal enum DiskHealth
{
    Healthy,
    Slow,
    Stalled,
}
