namespace ActorEtcd.Watch;

/// <summary>Counts watchers of one node, readable from any thread.</summary>
internal sealed class WatchCounters
{
    private long _slow;

    /// <summary>The number of watchers that are catching up or paused by backpressure (etcd: unsynced watchers).</summary>
    public long Slow => Volatile.Read(ref _slow);

    internal void AddSlow(int change) => Interlocked.Add(ref _slow, change);
}
