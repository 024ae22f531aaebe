using System.Runtime.InteropServices;

namespace ActorEtcd.Watch;

/// <summary>What the hub knows of one stream.</summary>
internal sealed class HubStream
{
    /// <summary>Null unless the stream is a child of the hub.</summary>
    public IWatchSink? Sink { get; set; }

    /// <summary>Null until the stream has a watcher.</summary>
    public MarkedWatchers? Marks { get; set; }

    public HashSet<Watcher> Watchers { get; } = [];

    /// <summary>The number of its newest watcher.</summary>
    public long Added { get; set; }

    /// <summary>The revision at which it wants to be woken; 0 for none.</summary>
    public long Awaited { get; set; }

    /// <summary>Its marks from the batch that is being dispatched.</summary>
    public List<(Watcher Watcher, Mark Mark)> Batch { get; } = [];

    public void Wake(long revision)
    {
        Marks?.Add(CollectionsMarshal.AsSpan(Batch), new HubPosition(revision, Added));
        Batch.Clear();
    }
}
