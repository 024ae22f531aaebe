namespace ActorEtcd.Host.Tools.Demo;

/// <summary>The writes that a client has completed in some period.</summary>
/// <param name="Slowest">The longest time that an acknowledged write took.</param>
internal readonly record struct WriteCounts(long Acknowledged, long Failed, TimeSpan Slowest)
{
    public WriteCounts WithAcknowledged(TimeSpan took) => new(Acknowledged + 1, Failed, took > Slowest ? took : Slowest);

    public WriteCounts WithFailed() => this with { Failed = Failed + 1 };
}
