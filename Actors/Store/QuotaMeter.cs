namespace ActorEtcd.Store;

/// <summary>What this member has admitted under one prefix quota. Not replicated. Single owner: the request batcher.</summary>
internal sealed class QuotaMeter
{
    private double _tokens = double.PositiveInfinity;
    private TimeSpan _filledAt;

    /// <summary>Of puts that are admitted and not applied yet.</summary>
    public long PendingBytes { get; set; }

    /// <summary>The most that those puts can add by keeping a value.</summary>
    public long PendingKeptBytes { get; set; }

    /// <summary>Writes wait until all of those puts have ended, whose sizes are known only then.</summary>
    public bool IsDraining { get; set; }

    /// <summary>Refills the token bucket, which holds one second of the rate.</summary>
    public bool HasToken(long rate, TimeSpan now)
    {
        _tokens = rate == 0 ? double.PositiveInfinity : Math.Min(rate, _tokens + ((now - _filledAt).TotalSeconds * rate));
        _filledAt = now;
        return _tokens >= 1;
    }

    public void TakeToken() => _tokens--;
}
