using System.ComponentModel;

namespace ActorEtcd.Watch;

/// <summary>Limits of the watch actors.</summary>
/// <param name="ProgressNotifyInterval">The interval between progress notifications for idle watchers that request them.</param>
/// <param name="FragmentBytes">The response size above which responses are fragmented, for watchers that allow it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WatchSettings(TimeSpan ProgressNotifyInterval, int FragmentBytes)
{
    /// <summary>The maximum number of revisions that a watcher reads from history per turn.</summary>
    public const int SliceRevisions = 256;

    /// <summary>The target size of a response built from history. The response extends to the next revision boundary.</summary>
    public const int ResponseBytes = 512 * 1024;

    /// <summary>The byte budget for one watcher's history per turn, so that backpressure takes effect promptly.</summary>
    public const int SliceBytes = 2 * ResponseBytes;

    /// <summary>The maximum lag, in revisions, at which a watcher can join the live feed.</summary>
    public const int JoinGapRevisionsMax = 1024;

    /// <summary>The memory that the events of one revision may take now.</summary>
    internal Func<long> SpareBytes { get; init; } = static () => long.MaxValue;

    public WatchCounters Counters { get; init; } = new();
}
