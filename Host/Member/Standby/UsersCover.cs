namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Which events of one watch may be applied: those that the source made before this cluster was last shown to have its users, or shortly
/// after. It starts empty, so whatever prevents a comparison of the users also stops the keys. Thread-safe.
/// </summary>
internal sealed class UsersCover(TimeProvider time)
{
    /// <summary>For how long a comparison covers later events, so that these need no call each.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private long? _comparedAt;
    private long _revision;
    private long? _waitingSince;
    private bool _isWaiting;

    /// <summary>Whether any comparison has succeeded since the watch was opened.</summary>
    public bool IsCompared => Read(() => _comparedAt is not null);

    /// <summary>While an event is held back, the time since the first was that the watch has not caught up with; otherwise null.</summary>
    public TimeSpan? Wait => Read<TimeSpan?>(() => _isWaiting && _waitingSince is { } since ? time.GetElapsedTime(since) : null);

    /// <param name="comparedAt">A timestamp from before the source's users were read; null to cover nothing beyond the revision.</param>
    /// <param name="revision">A revision that the source had reached when they were read.</param>
    public void Extend(long? comparedAt, long revision)
    {
        lock (_gate)
        {
            (_comparedAt, _revision) = (comparedAt ?? _comparedAt, Math.Max(_revision, revision));
        }
    }

    /// <summary>Whether an event may be applied. If not, it counts as waiting until it is admitted.</summary>
    /// <param name="receivedAt">A timestamp from after its arrival, and so from after the source made it.</param>
    public bool Admits(long revision, long receivedAt)
    {
        lock (_gate)
        {
            var isCovered = revision <= _revision || (_comparedAt is { } at && time.GetElapsedTime(at, receivedAt) <= Window);
            (_isWaiting, _waitingSince) = (!isCovered, isCovered ? _waitingSince : _waitingSince ?? receivedAt);
            return isCovered;
        }
    }

    /// <summary>Notes that no events are queued behind the admitted ones, so that the next wait counts from its own start.</summary>
    public void CaughtUp()
    {
        lock (_gate)
        {
            _waitingSince = null;
        }
    }

    private T Read<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }
}
