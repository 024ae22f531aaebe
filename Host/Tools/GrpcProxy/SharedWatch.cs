namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>An upstream watch and the client watches that share it. Accessed only by the hub.</summary>
internal sealed class SharedWatch(UpstreamWatch upstream, long next, List<SharedWatch> alike)
{
    private static readonly Comparer<ProxyWatcher> ByArrival = Comparer<ProxyWatcher>.Create(static (a, b) => a.Serial.CompareTo(b.Serial));

    public UpstreamWatch Upstream => upstream;

    /// <summary>The open upstream watches with the same request and credentials.</summary>
    public List<SharedWatch> Alike => alike;

    /// <summary>Sorted, because finding the first element of a hash set takes longer with each one that is removed.</summary>
    public SortedSet<ProxyWatcher> Receivers { get; } = new(ByArrival);

    /// <summary>The client request for which the cluster's response is outstanding. All its watchers share that response.</summary>
    public ProgressRound? AskedFor { get; set; }

    /// <summary>Progress requests waiting for the cluster's response. A newer request replaces an older one.</summary>
    public Dictionary<ProxyWatcher, ProgressRound> PendingProgress { get; } = [];

    /// <summary>All events below this revision have been delivered to the receivers.</summary>
    public long Next { get; set; } = next;

    /// <summary>Whether the upstream watch is known to have caught up with the cluster.</summary>
    public bool IsLive { get; set; }

    /// <summary>The number of upstream watches saved by coalescing.</summary>
    public int Saved => Math.Max(0, Receivers.Count - 1);
}
