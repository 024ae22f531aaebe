namespace ActorEtcd.V2;

/// <summary>
/// Gives any thread lock-free access to the applied v2 store. The apply actor sets the state and counters, the watch hub the watch
/// statistics, and the clock actor the time of the last leader change.
/// </summary>
internal sealed class V2Source(V2State state, V2Counters counters)
{
    private volatile V2State _state = state;
    private volatile V2Counters _counters = counters;
    private long _watchers;
    private long _watchRequests;
    private long _leaderSince;

    public V2State State
    {
        get => _state;
        internal set => _state = value;
    }

    public V2Counters Counters
    {
        get => _counters;
        internal set => _counters = value;
    }

    /// <summary>The number of active v2 watchers on this member.</summary>
    public long Watchers
    {
        get => Volatile.Read(ref _watchers);
        internal set => Volatile.Write(ref _watchers, value);
    }

    /// <summary>The number of v2 watch requests since start-up.</summary>
    public long WatchRequests => Volatile.Read(ref _watchRequests);

    /// <summary>When this member learned of the current leader, in UTC ticks; 0 before the first leader.</summary>
    public long LeaderSinceTicks
    {
        get => Volatile.Read(ref _leaderSince);
        internal set => Volatile.Write(ref _leaderSince, value);
    }

    internal void CountWatchRequest() => Interlocked.Increment(ref _watchRequests);
}
