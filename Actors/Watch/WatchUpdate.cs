using System.Collections.Immutable;

namespace ActorEtcd.Watch;

/// <summary>One response on a watch stream (etcd: <c>WatchResponse</c>).</summary>
public sealed record WatchUpdate(long WatchId, long HeaderRevision)
{
    /// <summary>The watch ID of responses that belong to no watcher: rejected create requests and stream-wide progress.</summary>
    public const long NoWatchId = -1;

    public bool Created { get; init; }

    public bool Canceled { get; init; }

    public string CancelReason { get; init; } = string.Empty;

    /// <summary>Why the watcher was cancelled, if it has lost its permission.</summary>
    internal EtcdError Refusal { get; init; }

    /// <summary>If non-zero, the watcher was cancelled because it needs history before this compact revision.</summary>
    public long CompactRevision { get; init; }

    /// <summary>Whether this response is a fragment that the next response continues.</summary>
    public bool Fragment { get; init; }

    /// <summary>Whether the client requested previous key-values.</summary>
    public bool WithPrevKv { get; init; }

    public ImmutableArray<WatchEvent> Events { get; init; } = [];

    /// <summary>The approximate encoded size in bytes, for flow control and fragmentation.</summary>
    public long Size
    {
        get
        {
            long size = 32;
            foreach (var watchEvent in Events)
            {
                size += SizeOf(watchEvent);
            }

            return size;
        }
    }

    /// <summary>Returns the approximate encoded size of one event in this response.</summary>
    public int SizeOf(WatchEvent watchEvent) => watchEvent.Kv.Length + 8 + (WithPrevKv ? watchEvent.PrevKv.Length + 4 : 0);
}
