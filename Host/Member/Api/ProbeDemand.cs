namespace ActorEtcd.Host.Member.Api;

/// <summary>Skips most of a client's probes while nothing depends on them.</summary>
internal sealed class ProbeDemand
{
    private const int TicksPerIdleProbe = 5;

    /// <summary>Longer than the usual period of a health check, so that each gets a fresh result.</summary>
    private const int TicksAfterHealthCheck = 30;

    private long _tick;
    private long _healthWantedUntil;
    private int _watches;
    private volatile bool _hasRequest;

    public void OnRequest() => _hasRequest = true;

    public void OnHealthCheck()
        => Volatile.Write(ref _healthWantedUntil, Volatile.Read(ref _tick) + TicksAfterHealthCheck);

    public void AddWatches(int count) => Interlocked.Add(ref _watches, count);

    /// <summary>Counts one probe interval.</summary>
    /// <returns>Whether a probe is due.</returns>
    public bool Tick()
    {
        var tick = Interlocked.Increment(ref _tick);
        var isInUse = Interlocked.Exchange(ref _hasRequest, false) || Volatile.Read(ref _watches) > 0;
        return isInUse || tick <= Volatile.Read(ref _healthWantedUntil) || tick % TicksPerIdleProbe == 0;
    }
}
