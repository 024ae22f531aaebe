namespace ActorEtcd.Watch;

/// <summary>Limits of the watch actors.</summary>
/// <param name="ProgressNotifyInterval">The interval between progress notifications for idle watchers that request them.</param>
/// <param name="FragmentBytes">The response size above which responses are fragmented, for watchers that allow it.</param>
internal sealed record WatchSettings(TimeSpan ProgressNotifyInterval, int FragmentBytes)
{
    /// <summary>The size of the <see cref="EventCache"/>.</summary>
    internal long CacheBytes { get; init; } = 4 << 20;

    public WatchCounters Counters { get; init; } = new();
}
