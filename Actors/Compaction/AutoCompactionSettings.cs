namespace ActorEtcd.Compaction;

/// <summary>The retention of automatic compaction. With neither value set, there is no periodic compaction.</summary>
/// <param name="Period">Keep the revisions of this much time.</param>
/// <param name="Revisions">Keep this many revisions.</param>
internal sealed record AutoCompactionSettings(TimeSpan? Period, long? Revisions)
{
    /// <summary>How often a count of revisions is enforced (etcd: <c>revInterval</c>).</summary>
    public static readonly TimeSpan RevisionInterval = TimeSpan.FromMinutes(5);

    /// <summary>Samples of the revision taken per period, or per hour of a longer one (etcd: <c>retryDivisor</c>).</summary>
    public const int SamplesPerInterval = 10;

    /// <summary>The longest time between two compactions by period.</summary>
    public static readonly TimeSpan IntervalMax = TimeSpan.FromHours(1);

    /// <summary>Whether this member compacts when history would otherwise exhaust its quota.</summary>
    internal bool CompactsNearQuota { get; init; }

    internal bool HasRetention => Period is not null || Revisions is not null;

    /// <summary>Whether compaction near the quota is routine, and not a last resort that cuts a retention.</summary>
    internal bool CompactsOnlyNearQuota => CompactsNearQuota && !HasRetention;
}
