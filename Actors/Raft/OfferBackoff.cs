namespace ActorEtcd.Raft;

/// <summary>
/// Spaces the leader's offers of a checkpoint to one follower. An offer can have megabytes, and starts a fetch. Without
/// a delay, a follower that cannot take one would cost the leader all of its bandwidth.
/// </summary>
internal sealed class OfferBackoff
{
    public static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(30);

    private TimeSpan _delay;
    private TimeSpan _dueAt;

    public bool IsDue(TimeSpan now) => now >= _dueAt;

    public void Offered(TimeSpan now, TimeSpan firstDelay)
    {
        _delay = TimeSpan.FromTicks(Math.Min(Math.Max(2 * _delay.Ticks, firstDelay.Ticks), DelayMax.Ticks));
        _dueAt = now + _delay;
    }

    /// <summary>The delay counts from the failure, because the fetch may have taken longer than the delay.</summary>
    public void Failed(TimeSpan now) => _dueAt = now + _delay;

    public void Reset() => _delay = _dueAt = TimeSpan.Zero;
}
