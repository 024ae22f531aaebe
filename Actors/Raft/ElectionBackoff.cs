namespace ActorEtcd.Raft;

/// <summary>
/// Doubles the waits of a member without a leader while its campaigns take a large part of them, since rivals then
/// split or overtake every vote. Only a response counts as evidence, so a partition slows no later election.
/// </summary>
internal sealed class ElectionBackoff(RaftSettings settings)
{
    private const int FactorMax = 64;

    /// <summary>In election timeouts. Over a longer round trip, every request would time out.</summary>
    private const int RoundTripMax = 8;

    private (long Term, TimeSpan At) _campaign;
    private bool _mayGrow;

    public int Factor { get; private set; } = 1;

    public void Campaigned(long term, TimeSpan now) => (_campaign, _mayGrow) = ((term, now), true);

    /// <summary>A voter has responded to the last campaign or to an earlier one.</summary>
    public void Responded(long term, TimeSpan now)
    {
        var isSlow = term < _campaign.Term || now - _campaign.At > Factor * settings.ElectionTimeout / 2;
        if (isSlow && _mayGrow)
        {
            (Factor, _mayGrow) = (Math.Min(2 * Factor, FactorMax), false);
        }
    }

    /// <summary>How long the winner may have to wait for its first responses, judging by its votes.</summary>
    public TimeSpan FirstResponseWithin(TimeSpan now) =>
        new(Math.Min(2 * (now - _campaign.At).Ticks, RoundTripMax * settings.ElectionTimeout.Ticks));

    /// <summary>An entry was committed. A win is not enough: a rival may be about to depose the winner.</summary>
    public void Reset() => (Factor, _mayGrow) = (1, false);
}
